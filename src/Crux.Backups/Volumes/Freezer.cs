using Crux.Contracts.Instances;
using Crux.Launcher.Launching;
using Crux.Picket.Volumes;

namespace Crux.Backups.Volumes;

/// <summary>Freezes an instance for the last pass of a snapshot, and surveys its volumes meanwhile.</summary>
internal sealed class Freezer(SnapshotAccess access, ConfinedShell volumes, TimeSpan limit, Action<JobNews> tell)
{
    private const int AdvisedFactor = 5,
        MaxAdvisedMinutes = 60;

    public TimeSpan Limit => limit;

    /// <summary>The volumes as they were during the last freeze.</summary>
    public TreeSurvey? Survey { get; private set; }

    /// <summary>How long that lasted.</summary>
    public TimeSpan Duration { get; private set; }

    /// <exception cref="BackupException">The limit is too short.</exception>
    /// <exception cref="InstanceRefusedException">The instance may have run meanwhile.</exception>
    public async Task<T> RunAsync<T>(Func<CancellationToken, Task<T>> pass, CancellationToken cancellationToken)
    {
        tell(new() { Step = "Freezing the instance for the last pass", HasFrozen = true });
        var storage = new StorageUse(volumes.Volumes.Owner, [.. volumes.Volumes.Mounts.Values]);
        var began = volumes.Time.GetTimestamp();
        try
        {
            var result = await access.WhileFrozenAsync(storage, limit, PassAndSurveyAsync, cancellationToken);
            Duration = volumes.Time.GetElapsedTime(began);
            return result;
        }
        catch (InstanceRefusedException problem)
            when (problem.Message.StartsWith(FreezeSession.TooLong, StringComparison.Ordinal))
        {
            throw new BackupException(
                $"{FreezeSession.TooLong} {limit.TotalSeconds:0} s, so the instance runs on. {Advice()}"
            );
        }

        async Task<T> PassAndSurveyAsync(CancellationToken token)
        {
            var passing = pass(token);
            var surveying = volumes.SurveyAsync(token);
            await Task.WhenAll(passing, surveying);
            Survey = await surveying;
            return await passing;
        }
    }

    private string Advice()
    {
        var minutes = Math.Clamp((int)(limit.TotalMinutes * AdvisedFactor), 1, MaxAdvisedMinutes);
        return $"Allow more with the line 'snapshot freeze {minutes}m', which is 'x-crux: [snapshot freeze {minutes}m]' in a Compose file. "
            + $"If it has a 'snapshot every' line, end that with 'freeze {minutes}m'. On XFS and Btrfs the pass is much shorter.";
    }
}
