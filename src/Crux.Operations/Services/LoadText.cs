using Crux.Intent;
using Crux.Scheduling;
using static System.FormattableString;

namespace Crux.Operations.Services;

/// <summary>Says how the count of a service follows its load.</summary>
public static class LoadText
{
    /// <summary>The state of a service that has stopped for want of requests.</summary>
    public const string Asleep = "asleep";

    /// <summary>Sentences with each measurement and its target, and with what limits the count.</summary>
    public static IEnumerable<string> Explain(ServiceState service)
    {
        var load = service.Load;
        if (load is { CpuTarget: > 0, Asleep: false })
        {
            var used = load.HasCpuPercent ? $"{load.CpuPercent}% of its 'cpu' line" : "not measured yet";
            yield return $"CPU: {used}. The target is {load.CpuTarget}%.";
        }
        if (load is { RequestsTarget: > 0, Asleep: false })
        {
            var each = load.Requests / Math.Max(1, service.Serving);
            var open = load.HasRequests
                ? Invariant($"{load.Requests:0.#}, or {each:0.#} for each instance")
                : "not measured";
            yield return $"Open requests: {open}. The target is {load.RequestsTarget}.";
        }
        if (load is { SleepAfterMs: > 0, Asleep: false })
            yield return $"It falls asleep after {Span(load.SleepAfterMs)} without a request.";
        if (LimitOf(load) is { } limit)
            yield return limit;
    }

    public static string Describe(CountDecision decision) =>
        decision switch
        {
            { To: 0 } => "fell asleep",
            { From: 0 } => "woke",
            _ => $"{decision.From} -> {decision.To}",
        };

    /// <summary>Null if the count is what the load asks for.</summary>
    public static string? LimitOf(LoadState load) =>
        load.Limit switch
        {
            LoadLimit.Max => "The load asks for more instances, and 'max' is the limit.",
            LoadLimit.Room =>
                $"The load asks for more instances, and no node can take one{(load.Shortage.Length > 0 ? $" ({load.Shortage})" : "")}.",
            LoadLimit.NotServing => "The load asks for more instances, but the present ones must serve first.",
            LoadLimit.Hold => "The count stays until the hold ends.",
            LoadLimit.Rollout => "The count does not fall during a rollout.",
            LoadLimit.Unmeasured => "The count does not fall while an instance or an ingress node is not measured.",
            LoadLimit.Delay => $"The load is low. The count falls when that has lasted for {Span(load.DownAfterMs)}.",
            _ => null,
        };

    private static string Span(long milliseconds) =>
        SpanText.Brief(TimeSpan.FromMilliseconds(milliseconds)).Split(' ') switch
        {
            [var whole, ['0', _]] => whole,
            var parts => string.Concat(parts).Replace(".0s", "s", StringComparison.Ordinal),
        };
}
