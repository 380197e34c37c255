using System.Collections.Concurrent;
using Crux.Contracts.Instances;
using Crux.Launcher.Networks;
using Crux.Picket.Hosting;

namespace Crux.Picket.Networks;

/// <summary>Gives this node's private instances their addresses.</summary>
/// <remarks>Thread-safe.</remarks>
/// <param name="changed">Called when the blocks or the leases have changed.</param>
internal sealed class AddressDriver(PicketSystem picket, BlockStore store, Action changed) : IDisposable
{
    private static readonly TimeSpan ConfirmPeriod = TimeSpan.FromSeconds(2);

    private readonly SemaphoreSlim _changing = new(1);
    private readonly AddressPool _pool = new(Random.Shared.Next(InstanceRange.BlockSize));
    private readonly ConcurrentDictionary<AddressLease, bool> _leases = [];
    private volatile bool _wantsBlock;

    /// <summary>The operator's setting, or the first default that the machine does not use.</summary>
    public InstanceRange Range { get; private set; } = ChooseRange(picket.NetworkRange);

    public IReadOnlyList<uint> Blocks => store.Blocks;

    /// <summary>Those of the instances that are starting. Read them before the board, so that none is missed.</summary>
    public List<AddressLease> Leases => [.. _leases.Keys];

    /// <summary>Has a block leased soon if the node has none. A link needs one for its probes.</summary>
    public void WantBlock() => _wantsBlock = true;

    /// <exception cref="InstanceRefusedException">The range overlaps the machine's routes, or is full.</exception>
    public async Task<AddressLease> TakeAsync(InstanceSpec spec, CancellationToken cancellationToken)
    {
        await _changing.WaitAsync(cancellationToken);
        try
        {
            Range = ChooseRange(picket.NetworkRange);
            if (Range.FindConflict(InstanceRange.ReadRoutes()) is { } conflict)
                throw new InstanceRefusedException(conflict);
            spec = spec.Clone();
            NamePlaces.Assign(spec, await ChooseAsync(spec.Id, cancellationToken));
            var lease = new AddressLease(spec, Range, Release);
            _leases[lease] = true;
            return lease;
        }
        catch (Exception problem) when (problem is IOException or UnauthorizedAccessException)
        {
            throw new InstanceRefusedException(
                $"Can't record this node's block of addresses: {problem.Message}",
                problem
            );
        }
        finally
        {
            _changing.Release();
            changed();
        }
    }

    public async Task RunAsync(TimeProvider time, CancellationToken stopping)
    {
        for (; ; await Task.Delay(ConfirmPeriod, time, stopping))
        {
            await _changing.WaitAsync(stopping);
            var before = store.Blocks;
            try
            {
                if (store.NeedsConfirming)
                    await store.ConfirmAsync(stopping);
                if (_wantsBlock && store.Blocks.Count == 0)
                    await store.TryLeaseAsync(Range, stopping);
            }
            catch (Exception problem) when (problem is IOException or UnauthorizedAccessException)
            {
                // It is tried again.
            }
            finally
            {
                _changing.Release();
            }
            if (!ReferenceEquals(before, store.Blocks))
                changed();
        }
    }

    public void Dispose() => _changing.Dispose();

    private static InstanceRange ChooseRange(InstanceRange? setting)
    {
        var routes = InstanceRange.ReadRoutes();
        return setting
            ?? InstanceRange.Defaults.FirstOrDefault(
                range => range.FindConflict(routes) is null,
                InstanceRange.Defaults[0]
            );
    }

    private void Release(AddressLease lease)
    {
        _leases.TryRemove(lease, out _);
        changed();
    }

    private async Task<uint> ChooseAsync(string id, CancellationToken cancellationToken)
    {
        // An instance that a reboot has stopped gets its address back, because its peers may remember it.
        var holders = Leases
            .Select(lease => lease.Spec)
            .Concat(
                picket
                    .Last.Instances.Where(view =>
                        view.State is { Phase: not InstancePhase.Stopped } or { Interrupted: true }
                    )
                    .Select(view => view.Spec)
            )
            .Where(spec => spec.Address.Length > 0)
            .ToLookup(spec => spec.Id == id, spec => Ipv4.Parse(spec.Address));
        var used = holders[false].ToHashSet();
        var blocks = store.Blocks.Where(Range.Contains);
        var free = AddressPool.ListFree(blocks, used);
        if (holders[true].Intersect(free).ToList() is [var earlier, ..])
            return earlier;
        if (free.Count <= AddressPool.Spare)
            await store.TryLeaseAsync(Range, cancellationToken);
        return _pool.Take(store.Blocks.Where(Range.Contains), used)
            ?? throw new InstanceRefusedException(
                $"All addresses of {Range} are in use in this flock. Choose a larger range with 'fulcrum run --instance-network'."
            );
    }
}
