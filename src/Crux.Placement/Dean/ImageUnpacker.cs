using Crux.Contracts.Files;
using Crux.Contracts.Instances;
using Crux.Node.Systems;
using Crux.Pastiche;
using Crux.Picket;
using Crux.Plumbing;
using Crux.Scheduling;

namespace Crux.Placement.Dean;

/// <summary>Unpacks the images of <see cref="Duties.Unpack"/>, and checks their mounts, so that no instance is stopped for one that can't start.</summary>
/// <remarks>Thread-safe.</remarks>
internal sealed class ImageUnpacker(NodeContext node, IPicket picket, IPastiche pastiche, Wakeup changed)
{
    private static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(2);

    private readonly Lock _gate = new();
    private readonly Wakeup _wakeup = new(node.Clock.Time);
    private Dictionary<string, Work> _wanted = [];

    /// <summary>A result is forgotten with its duty, so the next request tries again.</summary>
    public void Take(Duties duties)
    {
        lock (_gate)
            _wanted = duties.Unpack.ToDictionary(
                it => it.Key,
                it => _wanted.GetValueOrDefault(it.Key) ?? new Work(it.Value)
            );
        _wakeup.Set();
    }

    /// <summary>Why the image of a version can't be unpacked. Empty if it is unpacked or there is none, and null until that is known.</summary>
    public string? ResultOf(string key)
    {
        lock (_gate)
            return _wanted.TryGetValue(key, out var work) ? work.Result : "";
    }

    public async Task RunAsync(CancellationToken cancellationToken)
    {
        var running = new Dictionary<Work, Task>();
        while (true)
        {
            foreach (var (work, task) in running.Where(it => it.Value.IsCompleted).ToList())
            {
                await task;
                running.Remove(work);
            }
            List<Work> open;
            lock (_gate)
                open = [.. _wanted.Values.Where(work => work.Result is null)];
            foreach (var work in open.Except(running.Keys).ToList())
                running[work] = UnpackAsync(work, cancellationToken);
            await _wakeup.WaitAsync(running.Count > 0 ? RetryDelay : Timeout.InfiniteTimeSpan, cancellationToken);
        }
    }

    private async Task UnpackAsync(Work work, CancellationToken cancellationToken)
    {
        var result = "";
        try
        {
            var paths = new List<string>();
            foreach (var sum in work.Files.Checksums)
                paths.Add(await pastiche.FetchAsync(Checksum.Parse(sum), cancellationToken));
            await picket.UnpackAsync(
                work.Files.Checksums.FirstOrDefault(""),
                work.Files.LikeDocker,
                paths,
                cancellationToken
            );
            foreach (var mount in work.Files.Mounts.TakeWhile(_ => result.Length == 0))
                result = (await picket.InspectMountAsync(mount, cancellationToken)).Problem;
        }
        catch (Exception problem) when (problem is IOException or InstanceRefusedException { InnerException: not null })
        {
            // The files may still arrive, and a launcher that has died is soon back.
            return;
        }
        catch (Exception problem)
            when (problem is InstanceRefusedException or FormatException or UnauthorizedAccessException)
        {
            result = problem.Message;
        }
        lock (_gate)
            work.Result = result;
        changed.Set();
    }

    private sealed class Work(ImageFiles files)
    {
        public ImageFiles Files => files;

        public string? Result { get; set; }
    }
}
