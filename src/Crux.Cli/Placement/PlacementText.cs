using Crux.Cli.Text;
using Crux.Contracts.Instances;
using Crux.Scheduling;

namespace Crux.Cli.Placement;

/// <summary>The pieces of text that several placement commands show.</summary>
internal static class PlacementText
{
    private const int MaxOutputLines = 20,
        MaxNamed = 20;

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
            yield return $"Proctor is on hold. {hold.Reason} See 'crux hold'.";
        if (state.StoreProblem.Length > 0)
            yield return $"Proctor can't store its decisions, so changes wait. {state.StoreProblem}";
        if (state.Unplanned > 0)
            yield return $"Proctor has yet to plan {Count(state.Unplanned, "service")}.";
    }

    /// <summary>Fails if the service is listed and missing from the answer, which would otherwise read as an unknown name.</summary>
    /// <param name="name">Empty if the request named no service.</param>
    public static void DemandPlanned(PlacementState state, string name)
    {
        if (name.Length > 0 && state is { Unplanned: > 0, Services.Count: 0 })
            throw new Failure(ExitCode.Refused, $"Proctor has yet to plan '{name}'. Try again in a moment.");
    }

    public static void WarnOfProctor(CommandRun run, PlacementState state)
    {
        foreach (var warning in ProctorWarnings(state))
            run.Warn(warning);
    }

    public static void WriteInstances(Terminal terminal, IEnumerable<InstanceState> instances)
    {
        var table = new TextTable("NAME", "INSTANCE", "NODE", "STATE", "PID", "PORTS", "RESTARTS", "");
        foreach (var instance in InOrder(instances))
        {
            var status = instance.Status;
            var tone = instance.State switch
            {
                InstanceStates.Serving => Tone.Good,
                InstanceStates.Backoff or InstanceStates.Failed => Tone.Bad,
                InstanceStates.Stopped => Tone.Faint,
                _ => Tone.Warn,
            };
            var ports = InstanceJson
                .EndpointsOf(instance)
                .Select(port => $"{port.Key}={port.Value}")
                .DefaultIfEmpty("-");
            table.Add(
                new Cell(Label(instance), Tone.Strong),
                status.Instance,
                instance.Node,
                new Cell(instance.State, tone),
                status.Pid == 0 ? "-" : $"{status.Pid}",
                string.Join(',', ports),
                $"{status.Restarts}",
                Note(instance)
            );
        }
        table.Write(terminal);
    }

    /// <summary>How an instance's process last ended, and what it wrote before.</summary>
    public static void WriteLastExit(TextWriter to, InstanceState instance)
    {
        var lines = instance.Status.LastOutput.Split('\n', StringSplitOptions.RemoveEmptyEntries);
        to.WriteLine(
            new Cell(
                $"{Label(instance)} on {instance.Node} last ended with: {instance.Status.LastExit}. {(lines.Length > 0 ? "Its last output:" : "It wrote nothing.")}"
            ).Text
        );
        foreach (var line in lines.TakeLast(MaxOutputLines))
            to.WriteLine($"  | {Words.Printable(line)}");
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

    private static string Note(InstanceState instance)
    {
        var actions = instance
            .Status.KernelActions.Where(action => action.Recent)
            .Select(action => KernelText.Brief(action.Kind));
        return string.Join("; ", actions.Prepend(StateNote(instance)).Where(note => note.Length > 0));
    }

    private static string StateNote(InstanceState instance) =>
        instance switch
        {
            { State: InstanceStates.Unknown } => "its node is away",
            { State: InstanceStates.Serving, OutOfPlace.Length: > 0 } => "out of place",
            { State: InstanceStates.Serving, Stage: "trial" } => "on trial",
            { State: InstanceStates.Serving } => instance.Outdated ? "to be replaced or stopped" : "",
            { Status.Reason.Length: > 0 } => instance.Status.Reason,
            _ => instance.Status.LastExit,
        };
}
