namespace Crux.Backups.Volumes;

/// <summary>Uploads the volumes themselves: most data while the instance runs, and what has changed meanwhile while it is frozen.</summary>
/// <param name="upload">Takes the step's name, the parent's id and whether files may vanish.</param>
internal sealed class DirectPasses(
    ConfinedShell confined,
    Freezer freezer,
    Func<string, string?, bool, CancellationToken, Task<Snapshot>> upload
)
{
    /// <summary>File times may be this much behind the clock.</summary>
    public static readonly TimeSpan FileTimeError = TimeSpan.FromSeconds(2);

    private const int MaxRunningPasses = 3;

    /// <summary>After a longer pass, so much may have changed that another one shortens the freeze.</summary>
    private static readonly TimeSpan ShortPass = TimeSpan.FromSeconds(20);

    private static readonly TimeSpan PassPause = 2 * FileTimeError;

    public async Task<Snapshot> RunAsync(CancellationToken cancellationToken)
    {
        var time = confined.Time;
        Pass? last = null;
        for (var passes = 1; ; passes++)
        {
            var parent = await FindParentAsync(last, cancellationToken);
            // So that the files which have just got a new ctime don't count as changed during this pass too.
            if (last is not null)
                await Task.Delay(PassPause, time, cancellationToken);
            var began = time.GetUtcNow();
            var isFlushed =
                await confined.TryRunAsync(VolumeScripts.Flush, writes: false, cancellationToken) is not null;
            var saved = await upload("Uploading while the instance runs", parent, true, cancellationToken);
            last = new(saved.Id, began, isFlushed);
            if (passes == MaxRunningPasses || time.GetUtcNow() - began < ShortPass)
                break;
        }
        return await freezer.RunAsync(
            async token =>
                await upload(
                    "Uploading while the instance is frozen",
                    await FindParentAsync(last, token),
                    false,
                    token
                ),
            cancellationToken
        );
    }

    // restic skips a file whose times are as in the parent. One that was written during that pass may have changed again under the same
    // times, so it gets a new ctime here. Null if that fails: the next pass then reads everything.
    private async Task<string?> FindParentAsync(Pass? pass, CancellationToken cancellationToken)
    {
        if (pass is not { IsFlushed: true })
            return null;
        var script = VolumeScripts.MarkChanged((pass.Began - FileTimeError).ToUnixTimeSeconds());
        return await confined.TryRunAsync(script, writes: true, cancellationToken) is null ? null : pass.Id;
    }

    private sealed record Pass(string Id, DateTimeOffset Began, bool IsFlushed);
}
