using System.Text;
using Crux.Intent;
using Crux.Placement;
using Crux.Scheduling;
using Crux.Scheduling.Rollouts;
using Grpc.Core;

namespace Crux.Operations.Services;

/// <summary>Puts rollouts into words.</summary>
public static class RolloutText
{
    private const int ShortIdLength = 12;

    private const int BarWidth = 24,
        OutputLines = 20;

    private static readonly string[] RungTitles =
    [
        "delivered",
        "started",
        "serving",
        "active",
        "old drained",
        "old gone",
    ];

    public static string? Refusal(ServiceState service) =>
        service.RefusedChange.Length == 0
            ? null
            : $"The change of {service.Name} is refused, and {service.Instance} keeps running: {service.RefusedChange}.";

    /// <summary>Why a restart does not replace the instances now; null if it does.</summary>
    public static string? FindRestartDelay(ServiceState service)
    {
        if (service.Rollout is not { DelaysRestart: true } rollout)
            return null;
        var now = rollout.WaitsFor.Length > 0 ? $" Now: {rollout.WaitsFor}." : "";
        return $"The old instances of {service.Name} keep running until its update replaces them, or is reverted.{now}";
    }

    /// <summary>The ladder in one line.</summary>
    public static string Brief(ServiceState service) =>
        $"{service.Name} is {service.Rollout.State}: of {service.Rollout.Instances}, {string.Join(", ", RungTitles.Zip(service.Rollout.Rungs, (title, count) => $"{count} {title}"))}";

    /// <summary>A line of progress, with what each rollout waits for.</summary>
    public static string WithWaits(string progress, IReadOnlyCollection<ServiceState> services)
    {
        var waits = services
            .Where(it => it.Rollout.WaitsFor.Length > 0)
            .Select(it => services.Count > 1 ? $"{it.Name}: {it.Rollout.WaitsFor}" : it.Rollout.WaitsFor);
        return string.Join("; ", waits.Prepend(progress));
    }

    /// <summary>A title, a bar for each rung, and what holds the rollout up.</summary>
    public static IEnumerable<string> Ladder(ServiceState service)
    {
        var (rollout, summary) = (service.Rollout, service.Rollout.Summary);
        var goesToOtherBuild =
            summary.Phase is RolloutPhase.Reverting or RolloutPhase.Reverted && summary.From != summary.To;
        yield return $"{service.Name}: {Versions(summary)}, {rollout.State}{(goesToOtherBuild ? $" to {summary.From}" : "")}";
        foreach (var (title, count) in RungTitles.Zip(rollout.Rungs).Where(_ => summary.Phase != RolloutPhase.Reverted))
            yield return $"  {title, -12}{new string('█', BarWidth * count / Math.Max(1, rollout.Instances)).PadRight(BarWidth, '░')} {count}/{rollout.Instances}";
        if (rollout.UnknownNodes.Count > 0)
            yield return $"  {"unknown", -12}{PlacementText.Names(rollout.UnknownNodes)}";
        if (summary.GapMs > 0)
            yield return $"  {"gap", -12}an instance had to stop first, and was out of service for {summary.GapMs / 1000.0:0.0} s";
        if (summary.Reason.Length > 0)
            yield return $"  {"reason", -12}{summary.Reason}";
        if (rollout.WaitsFor.Length > 0)
            yield return $"  {"now", -12}{rollout.WaitsFor}";
        if (rollout.KeepsImage)
            yield return $"  {"next", -12}{RolloutStates.WaysOn(service.Name, rollout.State)}";
    }

    /// <summary>The end of the log of the instance that has failed a rollout.</summary>
    public static Task<string> ReadLastOutputAsync(
        PlacementClient client,
        ServiceState service,
        CancellationToken cancellationToken
    )
    {
        var summary = service.Rollout.Summary;
        return ReadLastOutputAsync(client, service.Name, summary.FailedNode, summary.FailedId, cancellationToken);
    }

    /// <summary>The end of an instance's log, which stays on its node; empty if there is none, or the node can't be asked.</summary>
    /// <param name="id">Empty if no instance has failed.</param>
    public static async Task<string> ReadLastOutputAsync(
        PlacementClient client,
        string service,
        string node,
        string id,
        CancellationToken cancellationToken
    )
    {
        if (id.Length == 0)
            return "";
        try
        {
            using var call = client.Calls.ReadLogs(
                new LogRequest
                {
                    Service = service,
                    Node = node,
                    TailLines = OutputLines,
                    IncludeStopped = true,
                },
                client.Options(cancellationToken)
            );
            return Encoding.UTF8.GetString(
                await call
                    .ResponseStream.ReadAllAsync(cancellationToken)
                    .Where(part => part.Id == id)
                    .SelectMany(part => part.Output)
                    .ToArrayAsync(cancellationToken)
            );
        }
        catch (RpcException) when (!cancellationToken.IsCancellationRequested)
        {
            return "";
        }
    }

    public static string Versions(RolloutSummary summary)
    {
        // All images of a service have one instance name, so only the image and the revision tell its rollouts apart.
        var id = summary.ImageId.Split(':')[^1];
        var to =
            summary.Image.Length > 0 ? $"{summary.Image} (id {id[..Math.Min(id.Length, ShortIdLength)]})" : summary.To;
        var versions = summary.From.Length == 0 || summary.From == summary.To ? to : $"{summary.From} -> {summary.To}";
        return summary is { Image.Length: > 0, ListRevision: > 0 }
            ? $"revision {summary.ListRevision}, {versions}"
            : versions;
    }
}
