using System.Collections.Concurrent;
using Crux.Machines.Flock.Events;
using Crux.Monitoring.Alerts.Rules;
using Crux.Node.Systems;
using Crux.Placement.Dean;
using Crux.Placement.Proctor;
using Crux.Plumbing;
using Crux.Scheduling;
using Crux.Services.Operator;
using Crux.Store;

namespace Crux.Monitoring.Alerts.Hosting;

/// <summary>Asks the sources that <c>crux status</c> asks.</summary>
/// <remarks>Thread-safe.</remarks>
internal sealed class SignSource(
    NodeContext node,
    GroupInfoSystem info,
    PlacementView placement,
    IReadOnlyList<INodeSystem> systems,
    WarningBoard warnings
)
{
    /// <summary>Further departures are not noted, so such a node's reboot counts as a loss.</summary>
    private const int MaxDepartures = 20_000;

    /// <summary>Before its first list, proctor expects no nodes. A node that has left the view then counts as lost for this long.</summary>
    private static readonly TimeSpan DepartureMemory = TimeSpan.FromDays(1);

    private readonly ConcurrentDictionary<string, (MemberLeft Left, Instant At)> _departures = [];
    private volatile IReadOnlyList<string> _drained = [];

    public async Task RunAsync(CancellationToken stopping)
    {
        await foreach (var left in Departures.WatchAsync(node, stopping))
        {
            if (_departures.Count < MaxDepartures || _departures.ContainsKey(left.Member.Name))
                _departures[left.Member.Name] = (left, node.Clock.Now());
        }
    }

    /// <summary>What the systems learn from other nodes. It takes up to three seconds.</summary>
    public async Task<IReadOnlyList<Finding>> AskSystemsAsync(CancellationToken cancellationToken)
    {
        var answers = await Task.WhenAll(systems.Select(AskAsync));
        return [.. answers.SelectMany(findings => findings)];

        async Task<IReadOnlyList<Finding>> AskAsync(INodeSystem system)
        {
            try
            {
                return await system.AskOthersAsync(cancellationToken);
            }
            catch (Exception problem)
                when ((CallFault.IsOfNetwork(problem) || problem is GroupInfoException)
                    && !cancellationToken.IsCancellationRequested
                )
            {
                return [];
            }
        }
    }

    /// <param name="findings">From <see cref="AskSystemsAsync"/>; null if that has not answered yet.</param>
    public async Task<Observation> ObserveAsync(IReadOnlyList<Finding>? findings, CancellationToken cancellationToken)
    {
        var standing = await LookAsync(cancellationToken);
        warnings.Refresh(standing);
        var leader = ProctorLink.LeaderOf(node.View.Current);
        var state = leader is null
            ? new PlacementState { Unavailable = "No leader is elected. See 'crux leader'." }
            : await placement.GetStateAsync(Problems.Request, cancellationToken);
        // A drained node is no loss, also while proctor is away.
        if (state.Unavailable.Length > 0)
            state.Drains.AddRange(_drained.Select(name => new DrainState { Node = name }));
        else
            _drained = [.. state.Drains.Select(it => it.Node)];
        var view = node.View.Current;
        foreach (var old in _departures.Where(it => IsForgotten(it.Value, view, state)))
            _departures.TryRemove(old);
        return Problems.Of(
            new(state)
            {
                Leader = leader?.Name ?? "the leader",
                NoLeader = StandingReport.FindNoLeader(standing),
                Findings = [.. info.Findings, .. findings ?? []],
                HasFindings = findings is not null,
                Warnings = warnings.List(),
                OutOfView = ListOutOfView(view),
                IsMember = name => view.Members.Any(it => it.Name == name),
                Departures = ListExcuses(view, state),
                ListOf = FindList,
            }
        );
    }

    // A node that is back and that proctor hears again must not keep its goodbye as an excuse for a later failure.
    private bool IsForgotten((MemberLeft Left, Instant At) departure, GroupSnapshot view, PlacementState state)
    {
        var member = departure.Left.Member;
        var isMissing = state.Missing?.Nodes.Any(it => it.Node == member.Name) ?? view.Find(member.Id) is null;
        var age = node.Clock.Now() - departure.At;
        return age > DepartureMemory || (!isMissing && age > AlertKinds.ShortGrace);
    }

    private List<string> ListOutOfView(GroupSnapshot view)
    {
        var alive = view.Members.Where(it => it.Status == MemberStatus.Alive).Select(it => it.Name);
        var unreachable = view.Members.Where(it => it.Status == MemberStatus.Unreachable).Select(it => it.Name);
        return [.. _departures.Keys.Except(alive).Union(unreachable)];
    }

    private Dictionary<string, Excuse> ListExcuses(GroupSnapshot view, PlacementState state)
    {
        var excuses = _departures
            .Where(it => it.Value.Left.Why is Departure.Left or Departure.ShutOut)
            .ToDictionary(it => it.Key, it => it.Value.Left.Why == Departure.Left ? Excuse.Changing : Excuse.Requested);
        foreach (
            var shutOut in state.Missing?.Nodes.Where(it => view.ShutOut.Contains(NodeId.Read(it.NodeId.Span))) ?? []
        )
            excuses[shutOut.Node] = Excuse.Requested;
        return excuses;
    }

    private string FindList(string service) =>
        service.Length == 0
            ? ""
            : placement.FindState(new() { Service = service, OmitInstances = true })?.Services.FirstOrDefault()?.List
                ?? "";

    private async Task<FlockStanding> LookAsync(CancellationToken cancellationToken)
    {
        try
        {
            return await node.Orders.LookAsync(cancellationToken);
        }
        catch (InvalidOperationException)
        {
            // The node stops, or is too busy.
            return FlockStanding.None;
        }
    }
}
