using Crux.Backups;

namespace Crux.Operations.Backups;

/// <summary>The answer of <c>crux backup status</c>.</summary>
[AnswerOf("backup status")]
public sealed record BackupStatusJson(
    string? Repository,
    bool Unclaimed,
    string? Verified,
    IReadOnlyList<BackupStatusJson.Part> Parts,
    IReadOnlyList<BackupStatusJson.Mount> Unprotected
)
{
    public static BackupStatusJson Of(BackupState state) =>
        new(
            state.Target?.Repository,
            state.IsUnclaimed,
            TimeOf(state.VerifiedUnixMs),
            [
                .. state.Parts.Select(it => new Part(
                    it.Subject,
                    it.State,
                    it.Running,
                    it.Count,
                    it.Newest is null ? null : SnapshotJson.Of(it.Newest),
                    it.Schedule,
                    TimeOf(it.DueUnixMs),
                    it.Problem,
                    it.Note
                )),
            ],
            [.. state.Unprotected.Select(it => new Mount(it.Service, it.Path))]
        );

    private static string? TimeOf(long unixMs) => unixMs == 0 ? null : Words.At(unixMs);

    public sealed record Mount(string Service, string Path);

    public sealed record Part(
        string Subject,
        string State,
        bool Running,
        int Snapshots,
        SnapshotJson? Newest,
        string Schedule,
        string? Due,
        string Problem,
        string Note
    );
}
