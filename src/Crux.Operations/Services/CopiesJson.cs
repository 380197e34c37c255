using Crux.Intent;
using Crux.Scheduling;

namespace Crux.Operations.Services;

/// <summary>The two copies of a volume's folder.</summary>
/// <param name="Stage">"starting", "gaining", "in-use" or "losing".</param>
/// <param name="Redundant">Whether either node may be lost now.</param>
/// <param name="SizeBytes">Of the folder, whose volumes share it.</param>
/// <param name="UsedBytes">Null while no node has it open.</param>
/// <param name="AloneSince">Since when only one copy is current.</param>
/// <param name="Nodes">The primary first.</param>
public sealed record CopiesJson(
    string Stage,
    bool Redundant,
    long SizeBytes,
    long? UsedBytes,
    long? FreeBytes,
    string? AloneSince,
    string WaitsFor,
    IReadOnlyList<CopiesJson.Copy> Nodes
)
{
    public const string InUse = "in-use";

    public static CopiesJson Of(ReplicaState state) =>
        new(
            state.Stage switch
            {
                ReplicaStage.InUse => InUse,
                ReplicaStage.Starting => "starting",
                ReplicaStage.Importing or ReplicaStage.FinishingImport => "gaining",
                _ => "losing",
            },
            state.Redundant,
            state.SizeBytes,
            state.TotalBytes > 0 ? state.TotalBytes - state.FreeBytes : null,
            state.TotalBytes > 0 ? state.FreeBytes : null,
            state.AloneUnixMs > 0 ? Words.At(state.AloneUnixMs) : null,
            state.WaitsFor,
            [
                .. state.Copies.Select(it => new Copy(
                    it.Node,
                    it.Primary ? "primary" : "secondary",
                    it.State,
                    it.OutOfSyncBytes
                )),
            ]
        );

    /// <param name="BehindBytes">What a copy that is syncing has yet to get.</param>
    public sealed record Copy(string Node, string Role, string State, long BehindBytes);
}
