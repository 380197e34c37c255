using System.Text;
using Crux.Backups.Repository;
using Crux.Backups.Rules;
using Crux.Contracts.Instances;
using Crux.Picket.Volumes;
using Crux.Plumbing;

namespace Crux.Backups.Volumes;

/// <summary>Copies the volumes on their own disk, and uploads that copy. The instance is frozen only for the last local pass.</summary>
/// <param name="copy">The staging copy, which is empty.</param>
internal sealed class StagedPasses(
    SnapshotAccess access,
    ConfinedShell volumes,
    VolumeChange copy,
    Freezer freezer,
    Action<JobNews> tell
)
{
    private static readonly TimeSpan RoomPeriod = TimeSpan.FromMilliseconds(100);

    private readonly ConfinedShell _copy = volumes.On(copy);

    /// <param name="upload">Stores the finished copy.</param>
    /// <exception cref="StagingException">The disk lacks the room, or the copy has failed.</exception>
    public async Task<Snapshot> RunAsync(
        Func<CancellationToken, Task<Snapshot>> upload,
        CancellationToken cancellationToken
    )
    {
        // A copy of unknown size could fill the disk under the instances.
        var volumeBytes = volumes.Bytes ?? throw new StagingException("The size of the volumes could not be measured.");
        var saved = new Snapshot();
        await Loops.UntilFirstEndsAsync(cancellationToken, CopyAndUploadAsync, WatchRoomAsync);
        return saved;

        async Task CopyAndUploadAsync(CancellationToken token)
        {
            await _copy.WithinAsync(_copy.SilentLimit, watch => CopyAsync(volumeBytes, watch), token);
            if ((await _copy.SurveyAsync(token)).Hash != freezer.Survey!.Hash)
                throw new StagingException("The copy had other names, sizes or links than the volumes.");
            saved = await upload(token);
        }

        async Task WatchRoomAsync(CancellationToken token)
        {
            var before = access.Room.FreeBytes;
            do await Task.Delay(RoomPeriod, volumes.Time, token);
            while (
                access.Room is var room && (room.FreeBytes >= before || !StagingRules.IsCrowding(room, volumeBytes))
            );
            throw new StagingException("Its disk was about to fill.");
        }
    }

    private async Task<VolumeRunEnd> CopyAsync(long volumeBytes, ProgressWatch watch)
    {
        var time = volumes.Time;
        var cancellationToken = watch.Token;
        await using var process = await _copy.Access.StartAsync(
            new(_copy.RunOf(VolumeScripts.Stage)) { WithSource = true },
            cancellationToken
        );
        using var answers = new StreamReader(process.Stream, leaveOpen: true);
        if (
            StagingRules.FindLack(access.Room, volumeBytes, await AskAsync("", cancellationToken) == "clones") is
            { } lack
        )
            throw new StagingException(lack);

        tell(new() { Step = "Making a staging copy while the instance runs" });
        for (var (passes, before) = (1, TimeSpan.MaxValue); ; passes++)
        {
            var began = time.GetTimestamp();
            await PassAsync("running", cancellationToken);
            watch.Note();
            var took = time.GetElapsedTime(began);
            if (!StagingRules.NeedsAnotherPass(passes, took, before, freezer.Limit))
                break;
            before = took;
        }
        watch.Allow(_copy.SilentLimit + freezer.Limit);
        await freezer.RunAsync(token => PassAsync("frozen", token), cancellationToken);
        process.EndInput();
        return await process.WaitAsync(cancellationToken);

        Task<string> PassAsync(string state, CancellationToken token) =>
            AskAsync($"{state} {(time.GetUtcNow() - DirectPasses.FileTimeError).ToUnixTimeSeconds()}\n", token);

        async Task<string> AskAsync(string line, CancellationToken token)
        {
            try
            {
                await process.Stream.WriteAsync(Encoding.ASCII.GetBytes(line), token);
                if (await answers.ReadLineAsync(token) is { } answer)
                    return answer;
            }
            catch (IOException)
            {
                // It has exited, and its messages say why.
            }
            var end = await process.WaitAsync(token);
            throw new StagingException(
                ResticOutput.Summarize(end.Messages) ?? $"The copy ended with exit code {end.ExitCode}."
            );
        }
    }
}
