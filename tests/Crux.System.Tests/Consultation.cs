using Crux.System.Tests.Lab;

namespace Crux.System.Tests;

/// <summary>Asks a daemon's doctor over its socket: a <c>crux</c> for each look would take one of two cores from the flock that is looked at.</summary>
internal static class Consultation
{
    /// <summary>Waits until the first finding has <paramref name="code"/>: of an address or a name, or of the node itself where that is empty.</summary>
    public static Task<TimeSpan> SaysAsync(FulcrumHost node, string address, string code, CancellationToken stopping, TimeSpan? patience = null) => Eventually.HoldsAsync(patience ?? LabFlock.Patience, async () =>
    {
        var reply = await node.ExamineAsync(address);
        return reply?.Findings[0].Code == code ? null : $"{address}: {reply?.ToString() ?? "no answer"}\n{node.Process.Story}";
    }, stopping);
}
