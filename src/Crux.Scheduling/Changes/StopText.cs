namespace Crux.Scheduling.Changes;

/// <summary>Says what a change would stop without a replacement.</summary>
public static class StopText
{
    /// <summary>The gRPC trailer that marks such a refusal.</summary>
    public const string Trailer = "crux-would-stop";

    private const int MaxServices = 5,
        MaxInstances = 5;

    /// <summary>The message of a command that is refused.</summary>
    public static string Unchanged(IReadOnlyList<UnreplacedStop> stops) => $"Nothing was changed: {Refusal(stops)}";

    /// <summary>Sentences that begin with a small letter, and end with what to do.</summary>
    public static string Refusal(IReadOnlyList<UnreplacedStop> stops) =>
        $"this would stop {Describe(stops)} If you mean to stop them, repeat the command with --allow-stop.";

    /// <summary>How many, which, and why, ending with a full stop.</summary>
    public static string Describe(IReadOnlyList<UnreplacedStop> stops)
    {
        var count = stops.Sum(stop => stop.Instances.Count);
        var services = stops.Take(MaxServices).Select(stop => $"{Instances(stop)} ({string.Join("; ", stop.Rules)})");
        var more = stops.Count > MaxServices ? $"; and those of {stops.Count - MaxServices} more services" : "";
        var advice = stops.SelectMany(stop => stop.Advice).Distinct().Take(MaxServices).Select(text => $" {text}");
        var instances = count == 1 ? "1 running instance" : $"{count} running instances";
        return $"{instances} without a replacement: {string.Join("; ", services)}{more}.{string.Concat(advice)}";
    }

    private static string Instances(UnreplacedStop stop)
    {
        var named = stop
            .Instances.Take(MaxInstances)
            .Select(instance => $"{stop.Service}.{instance.Index} on {instance.Node}");
        return string.Join(", ", named)
            + (stop.Instances.Count > MaxInstances ? $" and {stop.Instances.Count - MaxInstances} more" : "");
    }
}
