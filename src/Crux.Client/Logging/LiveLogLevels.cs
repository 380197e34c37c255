using Crux.Client.Apps;
using Crux.Protos;
using Grpc.Core;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Microsoft.Extensions.Primitives;

namespace Crux.Client.Logging;

/// <summary>Puts the levels of <c>crux log set --service</c> above the configured ones. While none is set, the application's filters are left as they are.</summary>
internal sealed class LiveLogLevels
    : IPostConfigureOptions<LoggerFilterOptions>,
        IOptionsChangeTokenSource<LoggerFilterOptions>
{
    private static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(2);

    /// <summary>After a refusal, or with a node that lacks the service and may be updated.</summary>
    private static readonly TimeSpan RefusalDelay = TimeSpan.FromMinutes(1);

    private ConfigurationReloadToken _changed = new();
    private volatile Override[] _overrides = [];

    public string Name => Options.DefaultName;

    public void AddTo(IServiceCollection services) =>
        services
            .AddSingleton(this)
            .AddSingleton<IPostConfigureOptions<LoggerFilterOptions>>(this)
            .AddSingleton<IOptionsChangeTokenSource<LoggerFilterOptions>>(this);

    public IChangeToken GetChangeToken() => _changed;

    public void PostConfigure(string? name, LoggerFilterOptions options)
    {
        if (_overrides.Length == 0)
            return;
        var configured = options.Rules.Prepend(new LoggerFilterRule(null, null, options.MinLevel, null)).ToList();
        options.Rules.Clear();
        foreach (var rule in configured)
        {
            options.Rules.Add(
                new(rule.ProviderName, rule.CategoryName, null, (provider, category, level) =>
                    Find(category ?? "") is { } wanted
                        ? level >= wanted
                        : level >= (rule.LogLevel ?? LogLevel.Trace)
                            && rule.Filter?.Invoke(provider, category, level) != false
                )
            );
        }
    }

    public void Apply(IEnumerable<LogLevelOverride> overrides)
    {
        var before = _overrides.Length;
        _overrides =
        [
            .. overrides
                .Where(it => Enum.TryParse<LogLevel>(it.Level, out _))
                .OrderByDescending(it => it.Category.Length)
                .Select(it => new Override(
                    it.Category,
                    Enum.Parse<LogLevel>(it.Level),
                    Environment.TickCount64 + (long)(it.ExpiresIn?.ToTimeSpan().TotalMilliseconds ?? 0)
                )),
        ];
        if (before + _overrides.Length > 0)
            Interlocked.Exchange(ref _changed, new()).OnReload();
    }

    /// <summary>Follows the node's levels until stopped.</summary>
    public async Task FollowAsync(string socket, IReadOnlyList<string> names, CancellationToken stop)
    {
        while (!stop.IsCancellationRequested)
        {
            var delay = RetryDelay;
            try
            {
                using var channel = new AppLink(socket, names[0]).Open();
                using var call = new LogLevels.LogLevelsClient(channel).Watch(
                    new() { Names = { names } },
                    cancellationToken: stop
                );
                await foreach (var reply in call.ResponseStream.ReadAllAsync(stop))
                    Apply(reply.Overrides);
            }
            catch (Exception problem)
                when (problem is RpcException or OperationCanceledException or IOException or InvalidOperationException)
            {
                delay = problem is RpcException refusal && AppLink.IsFinal(refusal) ? RefusalDelay : RetryDelay;
            }
            await Task.Delay(delay, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    // The time is checked here, so a level also ends while the node is away.
    private LogLevel? Find(string category)
    {
        foreach (var (above, level, untilMs) in _overrides)
        {
            var covers =
                category.StartsWith(above, StringComparison.OrdinalIgnoreCase)
                && (above.Length == 0 || category.Length == above.Length || category[above.Length] == '.');
            if (covers && Environment.TickCount64 < untilMs)
                return level;
        }
        return null;
    }

    private sealed record Override(string Category, LogLevel Level, long UntilMs);
}
