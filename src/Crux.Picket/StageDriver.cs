using Crux.Launcher.Protocol;
using Crux.Machines.Registry;
using Crux.Services;
using Crux.Services.Health;

namespace Crux.Picket;

/// <summary>Gives the heartbeater a new <see cref="StageTable"/> whenever the stages or the instances change.</summary>
/// <remarks>Thread-safe.</remarks>
internal sealed class StageDriver(HeartbeaterDriver heartbeater)
{
    private readonly Lock _gate = new();
    private readonly Latest<Inputs> _inputs = new(new Inputs([], []));

    /// <summary>Now and after each change.</summary>
    public IAsyncEnumerable<IReadOnlyList<(string Instance, Staging Staging)>> WatchAsync(
        CancellationToken cancellationToken
    ) => _inputs.WatchAsync(cancellationToken).Select(inputs => inputs.Stages);

    public IReadOnlyList<(string Instance, Staging Staging)> Current => _inputs.Current.Stages;

    public void Apply(IReadOnlyList<(string Instance, Staging Staging)> stages)
    {
        lock (_gate)
        {
            if (!stages.SequenceEqual(_inputs.Current.Stages))
                _inputs.Publish(_inputs.Current with { Stages = stages });
        }
    }

    public void Apply(Snapshot snapshot)
    {
        lock (_gate)
            _inputs.Publish(_inputs.Current with { Instances = snapshot.Instances });
    }

    public async Task RunAsync(CancellationToken stopping)
    {
        await foreach (var inputs in _inputs.WatchAsync(stopping))
            await heartbeater.StageAsync(new StageTable(inputs.Stages, inputs.Instances).Find, stopping);
    }

    private sealed record Inputs(
        IReadOnlyList<(string Instance, Staging Staging)> Stages,
        IReadOnlyList<InstanceView> Instances
    );
}
