using System.Runtime.CompilerServices;
using Crux.Contracts.Instances;
using Crux.Launcher.Protocol;

namespace Crux.Picket;

/// <summary>Reads the output of instances from the launcher.</summary>
internal sealed class LogReader(LauncherLink launcher, TimeProvider time)
{
    private static readonly TimeSpan FollowPeriod = TimeSpan.FromMilliseconds(200);

    /// <inheritdoc cref="IPicket.ReadLogAsync"/>
    public async IAsyncEnumerable<OutputChunk> ReadAsync(
        string id,
        int tailLines,
        bool follow,
        long sinceUnixMs,
        long? from,
        [EnumeratorCancellation] CancellationToken cancellationToken
    )
    {
        var call = new LogCall
        {
            Id = id,
            Offset = from ?? -1,
            TailLines = tailLines,
            SinceUnixMs = sinceUnixMs,
        };
        var lines = new OutputLines(from);
        for (long? end = null, firstEnd = null; launcher.IsNeeded; )
        {
            var chunk = await TryReadLogAsync(call, follow, cancellationToken);
            if (chunk is not null)
            {
                (call.Offset, end) = (chunk.Next, follow || end is null ? chunk.End : Math.Min(end.Value, chunk.End));
                var isLast = chunk.Next >= end && (!follow || chunk.Closed);
                var isCaughtUp = chunk.Next >= Math.Min(firstEnd ??= chunk.End, chunk.End);
                yield return lines.Take(chunk, isLast, isCaughtUp) with
                {
                    Secrets = chunk.Secrets,
                };
                if (isLast)
                    yield break;
                if (chunk.Next < end)
                    continue;
            }
            await Task.Delay(FollowPeriod, time, cancellationToken);
        }
    }

    /// <inheritdoc cref="IPicket.NoteArchivedAsync"/>
    public async Task<long> NoteArchivedAsync(string id, long offset, CancellationToken cancellationToken)
    {
        var call = new LogCall
        {
            Id = id,
            Offset = -1,
            Archived = offset,
        };
        return (await launcher.AskAsync(new Request { Log = call }, cancellationToken)).Log.End;
    }

    // A follower waits for a launcher that restarts.
    private async Task<LogChunk?> TryReadLogAsync(LogCall call, bool follow, CancellationToken cancellationToken)
    {
        try
        {
            return (await launcher.AskAsync(new Request { Log = call }, cancellationToken)).Log;
        }
        catch (InstanceRefusedException problem)
            when (follow && problem.InnerException is not null && launcher.Problem is null)
        {
            return null;
        }
    }
}
