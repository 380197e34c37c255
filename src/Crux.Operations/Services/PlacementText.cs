using Crux.Contracts.Instances;
using Crux.Scheduling;

namespace Crux.Operations.Services;

/// <summary>The pieces of text that several placement commands show.</summary>
public static class PlacementText
{
    private const int MaxNamed = 20;

    public static string Count(long count, string noun) => $"{count} {noun}{(count == 1 ? "" : "s")}";

    /// <summary><c>web1.0</c>: the service and the instance's index.</summary>
    public static string Label(InstanceState instance) => $"{instance.Name}.{instance.Status.Index}";

    public static IEnumerable<InstanceState> InOrder(IEnumerable<InstanceState> instances) =>
        instances
            .OrderBy(instance => instance.Name, StringComparer.Ordinal)
            .ThenBy(instance => instance.Status.Index)
            .ThenBy(instance => instance.Node, NaturalOrder.Instance)
            .ThenBy(instance => instance.Status.StartedUnixMs);

    /// <summary>Why some instances of a service have no node.</summary>
    public static string Shortfall(string name, int wanted, int unplaced, IEnumerable<RuleEffect> rules) =>
        $"No node can take {unplaced} of the {Count(wanted, "instance")} of {name}: {string.Join("; ", rules.Where(rule => rule.Removed > 0).Select(rule => $"{rule.Rule.TrimEnd('.')} ({Count(rule.Removed, "node")})").DefaultIfEmpty("no node is connected"))}.";

    /// <summary>Why an instance that is out of place stays, and how to stop it.</summary>
    public static string OutOfPlace(InstanceState instance) =>
        $"{Label(instance)} on {instance.Node} is out of place ({instance.OutOfPlace}). It keeps running, because nothing replaces it. "
        + $"To stop it, apply the list '{instance.List}' with --allow-stop.";

    /// <summary>The first names, and how many more there are.</summary>
    public static string Names(IReadOnlyCollection<string> names) =>
        string.Join(", ", names.Take(MaxNamed)) + (names.Count > MaxNamed ? $" and {names.Count - MaxNamed} more" : "");

    /// <summary>What keeps proctor from acting, for every command that shows its state.</summary>
    public static IEnumerable<string> ProctorWarnings(PlacementState state)
    {
        if (state.Hold is { } hold)
            yield return $"The scheduler is on hold. {hold.Reason} See 'crux hold'.";
        if (state.StoreProblem.Length > 0)
            yield return $"The scheduler can't store its decisions, so changes wait. {state.StoreProblem}";
        if (state.Unplanned > 0)
            yield return $"The scheduler has yet to plan {Count(state.Unplanned, "service")}.";
    }

    /// <summary>Fails if the service is listed and missing from the answer, which would otherwise read as an unknown name.</summary>
    /// <param name="name">Empty if the request named no service.</param>
    public static void DemandPlanned(PlacementState state, string name)
    {
        if (name.Length > 0 && state is { Unplanned: > 0, Services.Count: 0 })
            throw new Failure(ExitCode.Refused, $"The scheduler has yet to plan '{name}'. Try again in a moment.");
    }

    public static void WarnOfProctor(Session session, PlacementState state)
    {
        foreach (var warning in ProctorWarnings(state))
            session.Warn(warning);
    }

    /// <summary>What the kernel has done to an instance, when, and what to do.</summary>
    public static string Describe(InstanceState instance, KernelAction action)
    {
        var when =
            action.SinceUnixMs == 0
                ? "before that node's daemon started"
                : $"first at {Words.At(action.SinceUnixMs)}{(action.Recent ? "" : ", but not in the last 10 minutes")}";
        return $"{Label(instance)} on {instance.Node} {KernelText.Phrase(action.Kind)}, {when}. {KernelText.Advice(action.Kind)}";
    }
}
