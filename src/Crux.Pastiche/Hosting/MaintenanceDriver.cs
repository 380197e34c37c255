using Crux.Node.Systems;
using Crux.Pastiche.Cache;
using Grpc.Core;

namespace Crux.Pastiche.Hosting;

/// <summary>The periodic work on the cache. Each job has its own loop, since any of them may take long.</summary>
internal sealed class MaintenanceDriver(PasticheParts parts, PasticheOptions options, NodeContext context)
{
    /// <summary>A partial download that nobody has resumed for this long is deleted.</summary>
    private static readonly TimeSpan PartialLimit = TimeSpan.FromDays(1);

    private readonly TimeProvider _time = context.Clock.Time;

    public IEnumerable<Task> Start(CancellationToken stopping)
    {
        var (period, scrubPeriod) = (options.MaintenancePeriod, context.Options.Files.ScrubSpan);
        bool HasCache() => Directory.Exists(parts.Store.Layout.Files);
        yield return RepeatAsync(period, HasCache, () => TrimAsync(stopping), stopping);
        yield return RepeatAsync(
            period,
            HasCache,
            () => Task.WhenAll(parts.Store.ListMissingPins().Select(sum => parts.Fetcher.FetchAsync(sum, stopping))),
            stopping
        );
        yield return RepeatAsync(
            scrubPeriod < period ? scrubPeriod : period,
            HasCache,
            new Scrubber(parts.Store, parts.Verifier, scrubPeriod, _time).RunIfDueAsync,
            stopping
        );
        if (parts.Info is not { } info)
            yield break;
        var collector = new Collector(info, parts, options.CollectionGrace, _time);
        yield return RepeatAsync(
            period,
            () => context.View.Current.Leader == context.Facts.Id,
            () => collector.RunAsync(stopping),
            stopping
        );
    }

    private Task TrimAsync(CancellationToken stopping)
    {
        parts.Store.DeleteIdlePartials(PartialLimit);
        return parts.Space.TrimAsync(stopping);
    }

    private async Task RepeatAsync(TimeSpan period, Func<bool> applies, Func<Task> job, CancellationToken stopping)
    {
        for (string? lastProblem = null; ; )
        {
            await Task.Delay(period, _time, stopping);
            try
            {
                if (applies())
                    await job();
                lastProblem = null;
            }
            catch (RpcException)
            {
                // Group info does not exist yet or is unavailable, and reports that itself.
            }
            catch (Exception problem) when (PasticheFault.IsOfDisk(problem) && !stopping.IsCancellationRequested)
            {
                if (problem.Message != lastProblem)
                    parts.Reporter.MaintenanceFailed(lastProblem = problem.Message);
            }
        }
    }
}
