using Crux.Node.Bootstrap;
using Crux.Services.Operator;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using ServiceDescriptor = Google.Protobuf.Reflection.ServiceDescriptor;

namespace Crux.Node.Systems;

/// <summary>Makes, starts and stops the systems of one node.</summary>
internal sealed class RunningSystems : IStatusWarnings, IAsyncDisposable
{
    private readonly NodeContext _context;
    private readonly CancellationTokenSource _stopping = new();
    private readonly TaskCompletionSource _broken = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly Task[] _runs;

    public RunningSystems(IReadOnlyList<SystemEntry> entries, NodeContext context)
    {
        _context = context;
        _runs = [.. entries.Select(_ => Task.CompletedTask)];
        foreach (var entry in entries)
            All.Add(entry.Create(context, All));
    }

    /// <summary>Faults when a system does; never completes otherwise.</summary>
    public Task Completion => _broken.Task;

    public NodeContext Context => _context;

    public SystemList All { get; } = [];

    public IEnumerable<ServiceDescriptor> OperatorServices => All.SelectMany(system => system.OperatorServices);

    public IEnumerable<ServiceDescriptor> ProcessServices => All.SelectMany(system => system.ProcessServices);

    public IEnumerable<string> Warnings => All.SelectMany(system => system.Warnings);

    public IEnumerable<Finding> ExaminePeer(NodeId peer) => All.SelectMany(system => system.ExaminePeer(peer));

    /// <summary>One boot step for each entry.</summary>
    public static IEnumerable<Step> Steps(IReadOnlyList<SystemEntry> entries, Func<RunningSystems> systems) =>
        entries.Select(
            (entry, index) =>
                new Step
                {
                    Name = entry.Name,
                    After = ["socket", "heartbeater"],
                    Start = _ => systems().StartAsync(index),
                    Follow = cancellation => systems().All[index].FollowBootAsync(cancellation),
                }
        );

    public IServiceCollection AddServices(IServiceCollection services)
    {
        services.AddSingleton(_context).AddSingleton<IStatusWarnings>(this);
        foreach (var system in All)
            system.AddServices(services);
        return services;
    }

    public void MapOperatorServices(IEndpointRouteBuilder routes)
    {
        foreach (var system in All)
            system.MapOperatorServices(routes);
    }

    public void MapPeerServices(IEndpointRouteBuilder routes)
    {
        foreach (var system in All)
            system.MapPeerServices(routes);
    }

    public async Task<IEnumerable<Finding>> ExamineAsync(CancellationToken cancellationToken) =>
        (await Task.WhenAll(All.Select(system => system.ExamineAsync(cancellationToken)))).SelectMany(findings =>
            findings
        );

    public async Task<IEnumerable<Finding>> AskOthersAsync(CancellationToken cancellationToken) =>
        (await Task.WhenAll(All.Select(system => system.AskOthersAsync(cancellationToken)))).SelectMany(findings =>
            findings
        );

    public async Task StopAsync()
    {
        await _stopping.CancelAsync();
        await Task.WhenAll(_runs);
    }

    public async ValueTask DisposeAsync()
    {
        await StopAsync();
        foreach (var system in All.OfType<IDisposable>().Reverse())
            system.Dispose();
        _stopping.Dispose();
    }

    private Task StartAsync(int index)
    {
        _runs[index] = Task.Run(() => RunAsync(All[index]));
        return Task.CompletedTask;
    }

    private async Task RunAsync(INodeSystem system)
    {
        try
        {
            await system.RunAsync(_stopping.Token);
        }
        catch (Exception problem)
        {
            if (!_stopping.IsCancellationRequested)
                _broken.TrySetException(problem);
        }
    }
}
