using Crux.Intent;
using Crux.Scheduling;
using Crux.Scheduling.Volumes;

namespace Crux.Operations.Services;

/// <summary>The answer of <c>crux volume ls</c>, and of <c>crux volume rm</c> with the volume that it removed.</summary>
[AnswerOf("volume ls", "volume rm")]
public sealed record VolumesJson(IReadOnlyList<VolumesJson.Volume> Volumes)
{
    public const string Moving = "moving",
        Moved = "moved";

    /// <param name="List">For a named volume, the list that it belongs to; otherwise null.</param>
    /// <param name="Users">The services and jobs that mount a named volume.</param>
    /// <param name="Copies">Null for a volume with one copy.</param>
    public sealed record Volume(
        string Id,
        string Node,
        string State,
        string Path,
        long? Bytes,
        string? ExpiresAt,
        Move? Move,
        string? List,
        IReadOnlyList<string> Users,
        CopiesJson? Copies
    )
    {
        public static Volume Of(VolumeState it) =>
            new(
                it.Id,
                it.Node,
                StateOf(it),
                it.Mount.Length > 0 ? it.Mount : it.Path,
                it.HasBytes ? it.Bytes : null,
                it.ExpiresUnixMs > 0 ? Words.At(it.ExpiresUnixMs) : null,
                it.Move is null ? null : Move.Of(it.Move),
                it.List.Length > 0 ? it.List : null,
                [.. it.Users],
                it.Replicas is null ? null : CopiesJson.Of(it.Replicas)
            );

        // Proctor keeps to the words that an earlier crux acts on.
        private static string StateOf(VolumeState it) =>
            it.IsOldCopy ? Moved
            : it.State == VolumeStates.InUse && it.Move?.Record.IsUnderWay() == true ? Moving
            : it.State;
    }

    public sealed record Move(
        string Phase,
        string From,
        string To,
        long CopiedBytes,
        long? GapMs,
        string WaitsFor,
        string Problem
    )
    {
        public static Move Of(MoveState state) =>
            new(
                state.Record.Phase.ToString().ToLowerInvariant(),
                state.Record.From,
                state.Record.To,
                state.Record.Phase is MovePhase.Starting or MovePhase.Done
                    ? state.Record.CopiedBytes
                    : state.CopiedBytes,
                VolumeMoves.GapMsOf(state.Record),
                state.WaitsFor,
                state.Record.Problem
            );
    }
}
