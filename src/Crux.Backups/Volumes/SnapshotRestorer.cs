using Crux.Contracts.Instances;

namespace Crux.Backups.Volumes;

/// <summary>Fills an incoming copy with a snapshot, and checks that it has come back the same.</summary>
internal sealed class SnapshotRestorer(ConfinedRestic restic, VolumeJob job, bool writesHoles)
{
    private readonly Snapshot _snapshot = job.Restored;

    /// <summary>The room that the copy needs.</summary>
    public long Bytes =>
        writesHoles && _snapshot.DiskBytes > 0 ? Math.Min(_snapshot.DiskBytes, _snapshot.Bytes) : _snapshot.Bytes;

    /// <summary>Returns the result of the restore. The copy is on disk then.</summary>
    public async Task<JobNews> FillAsync(ConfinedShell volumes, VolumeChange copy, CancellationToken cancellationToken)
    {
        var target = volumes.On(copy);
        await restic.RestoreAsync(target, _snapshot.Id, writesHoles, cancellationToken);
        // If this fails, the survey shows it.
        if (!job.RawLinks.IsEmpty)
            await target.RunAsync(target.RunOf(VolumeScripts.MendLinks), job.RawLinks.Memory, cancellationToken);
        var survey = await target.SurveyAsync(cancellationToken);

        await target.ChangeAsync(new(copy) { Kind = VolumeChangeKind.Complete }, cancellationToken);
        // Most of the data is better than none, so a difference does not stop the restore.
        var flaws = FindFlaws(survey).ToList();
        return new JobNews
        {
            Snapshot = _snapshot,
            Warnings = { flaws },
            IsPartial = flaws.Count > 0,
        };
    }

    private IEnumerable<string> FindFlaws(TreeSurvey survey)
    {
        if (_snapshot.MissingFiles > 0)
            yield return $"The snapshot lacks {_snapshot.MissingFiles} of the entries that the volumes had.";
        if (_snapshot.TreeHash.Length > 0 && _snapshot.TreeHash != survey.Hash)
            yield return "The restored names, sizes or link targets are not those that the volumes had. Try a later release of restic.";
        // Without a hash, only the character that restic writes for a lost byte shows it.
        if (_snapshot.TreeHash.Length == 0 && survey.FirstAlteredLink is { } link)
            yield return $"The target of the link {link} was probably not UTF-8, and restic has changed it.";
    }
}
