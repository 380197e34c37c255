using Crux.Machines.Flock.Attributes;
using Crux.Machines.Flock.Authority;
using Crux.Machines.Flock.Detection;
using Crux.Machines.Flock.Durable;
using Crux.Machines.Flock.Events;
using Crux.Services.Operator;

namespace Crux.Node.Flock;

/// <summary>Hands an operator's orders to the flock's loop.</summary>
internal sealed class FlockOrderDesk(FlockDriver flock, IMembership members) : IOrderDesk
{
    /// <summary>Looks at whether the members' attributes have come, and the time between two.</summary>
    public const int GatherLooks = 20;

    /// <inheritdoc cref="GatherLooks"/>
    public static readonly TimeSpan GatherPeriod = TimeSpan.FromMilliseconds(50);

    /// <summary>How long an operator waits for a disk.</summary>
    public static readonly TimeSpan DiskPatience = TimeSpan.FromSeconds(3);

    private readonly FlockLines _lines = new(flock);
    private string? _aside;

    public IReadOnlyList<OtherNetwork> OtherNetworks { get; init; } = [];

    /// <summary>Remembers what the doctor asks for later. From one thread at a time.</summary>
    public void Note(FlockEvent news)
    {
        if (news is PutAside aside)
            _aside = aside.Text;
    }

    public Task<FlockAuthority> GetAuthorityAsync(CancellationToken cancellationToken) =>
        flock.AskAsync((machine, _, _) => machine.Authority).WaitAsync(cancellationToken);

    public Task<FlockStanding> LookAsync(CancellationToken cancellationToken) => flock.AskAsync((machine, now, _) =>
    {
        var (orders, foreigners, unread) = (machine.RememberedOrders, machine.Foreigners, machine.Unread);
        return new FlockStanding(
            machine.Sealing, foreigners, unread, machine.Neighbourhood.Ranges, machine.Neighbourhood.Port, machine.OrderCount, machine.Attributes[0].Values, machine.Copies, now)
        {
            Inhabited = [.. foreigners.Select(foreigner => foreigner.At).Concat(unread.Select(source => source.From)).Where(machine.Reaches)],
            Contacts = machine.Neighbourhood.Contacts,
            OtherNetworks = OtherNetworks,
            Aside = _aside,
            Evicted = flock.WhyEvicted,
            KeptOut = machine.KeptOut,
            Condition = machine.ConditionAt(now),
            NotWritten = flock.NotWritten,
            NotSent = flock.Refusals?.Current,
            Election = machine.Election,
            Disowned = machine.Disowned,
            RosterSequence = orders.LastOrDefault(order => order.Kind == OrderKind.Operators)?.Sequence ?? 0,
            RulesSequence = orders.LastOrDefault(order => order.Kind == OrderKind.Rules)?.Sequence ?? 0,
        };
    }).WaitAsync(cancellationToken);

    public Task<bool> PingAsync(NetAddress address, CancellationToken cancellationToken) => FlockProbe.PingAsync(flock, address, cancellationToken);

    public async Task<ProbeResult> ProbeAsync(NetAddress address, CancellationToken cancellationToken) =>
        OtherNetwork.Forbid(OtherNetworks, address) && !await flock.AskAsync((machine, _, _) => machine.Reaches(address)).WaitAsync(cancellationToken)
            ? new(ProbeOutcome.NoWay, ProbeOutcome.NoWay, null)
            : await FlockProbe.AskAsync(flock, address, cancellationToken);

    public async Task<IReadOnlyList<LineReport>> TestLinesAsync(NetAddress? member, CancellationToken cancellationToken)
    {
        var members = member is { } one ? [one] : await flock.AskAsync((machine, _, _) => machine.UsualLines).WaitAsync(cancellationToken);
        return await Task.WhenAll(members.Select(_lines.TestAsync)).WaitAsync(cancellationToken);
    }

    public async Task<IReadOnlyList<NodeAttributes>> GatherAttributesAsync(CancellationToken cancellationToken)
    {
        for (var look = 0; look < GatherLooks; look++)
        {
            if (await flock.AskAsync((machine, now, outbox) => machine.WantAttributes(now, outbox)).WaitAsync(cancellationToken) == 0)
                break;
            await Task.Delay(GatherPeriod, cancellationToken);
        }
        return await flock.AskAsync((machine, _, _) => machine.Attributes).WaitAsync(cancellationToken);
    }

    public async Task<int> MeetEverybodyAsync(CancellationToken cancellationToken)
    {
        var missing = await members.SeekAsync([], everybody: true).WaitAsync(cancellationToken);
        for (var look = 0; look < GatherLooks && missing > 0; look++)
        {
            await Task.Delay(GatherPeriod, cancellationToken);
            missing = await members.SeekAsync([], everybody: true).WaitAsync(cancellationToken);
        }
        return missing;
    }

    public Task<string?> SetAttributesAsync(IReadOnlyList<KeyValuePair<string, string?>> changes, CancellationToken cancellationToken) => flock.AskAsync((machine, now, outbox) =>
    {
        var before = machine.Attributes[0].Values;
        for (var done = 0; done < changes.Count; done++)
        {
            if (machine.SetAttribute(now, changes[done].Key, changes[done].Value, outbox) is not { } problem)
                continue;
            // Backwards, so that there is never more than there was: whoever gave a command that can't be done finds everything as it left it.
            while (--done >= 0)
                machine.SetAttribute(now, changes[done].Key, before.GetValueOrDefault(changes[done].Key), outbox);
            return problem;
        }
        return null;
    }).WaitAsync(cancellationToken);

    public Task<(RefoundTerms? Terms, string? Problem)> PlanRefoundingAsync(CancellationToken cancellationToken) =>
        flock.AskAsync((machine, now, _) => machine.PlanRefounding(now)).WaitAsync(cancellationToken);

    public Task NoteNeededAsync(NetAddress address, CancellationToken cancellationToken) => flock.AskAsync((machine, _, _) =>
    {
        machine.NoteNeeded(address);
        return true;
    }).WaitAsync(cancellationToken);

    public Task<string?> PlaceAsync(ReadOnlyMemory<byte> order, CancellationToken cancellationToken) =>
        flock.AskAsync((machine, now, outbox) => machine.PlaceOrder(now, order.Span, outbox)).WaitAsync(cancellationToken);

    public async Task<string?> FindUnwrittenAsync(CancellationToken cancellationToken)
    {
        try
        {
            await Task.WhenAll(flock.WrittenAsync(DurableKind.Attributes), flock.WrittenAsync(DurableKind.Orders)).WaitAsync(DiskPatience, cancellationToken);
            return null;
        }
        catch (TimeoutException)
        {
            return flock.WhyNotWritten(DurableKind.Orders) ?? flock.WhyNotWritten(DurableKind.Attributes)
                ?? $"This node's disk has not taken it in {DiskPatience.TotalSeconds:0} seconds.";
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            throw new InvalidOperationException("This node stopped before it was on disk.");
        }
    }
}
