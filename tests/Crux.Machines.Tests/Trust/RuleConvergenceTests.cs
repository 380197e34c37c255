using System.Security.Cryptography;
using Crux.Machines.Flock.Authority;
using Crux.Machines.Flock.Keys;
using Crux.Machines.Trust;

namespace Crux.Machines.Tests.Trust;

/// <summary>Operators who don't know of each other change rules on any node; orders come late and in any order, answers are old or none, daemons are started again.</summary>
public sealed class RuleConvergenceTests : IDisposable
{
    private const int Nodes = 5, Steps = 300, Commands = 16;

    private readonly P256NodeSigner _operator = new(ECDsa.Create(ECCurve.NamedCurves.nistP256));
    private readonly List<OperatorOrder> _orders = [];
    private Instant _now = new(TimeSpan.TicksPerHour);

    public static TheoryData<int> Seeds => [.. Enumerable.Range(1, 50)];

    private FlockAuthority Flock => new("hall", "mill", 7, 0, _operator.PublicKey);

    [Theory]
    [MemberData(nameof(Seeds))]
    public void All_come_to_the_latest_rules_and_nobody_ever_goes_back(int seed)
    {
        var (random, rules) = (new Random(seed), new RuleMaker((ulong)seed));
        var nodes = Enumerable.Range(0, Nodes).Select(number => new Node(new TrustMachine(null, _operator, (ulong)number))).ToList();
        for (var step = 0; step < Steps; step++)
        {
            var node = nodes[random.Next(Nodes)];
            switch (random.Next(20))
            {
                case 0 when _orders.Count < Commands:
                    Command(node, rules, random);
                    break;
                case 1:
                    // It remembers the orders and the rules.
                    node.Machine = new TrustMachine(node.Machine.Current, _operator, (ulong)step);
                    node.Asked = null;
                    Step(node, outbox => node.Machine.Recall(_now, node.Known.OrderBy(order => order.Sequence).ThenBy(order => order.Id), outbox));
                    break;
                case < 8 when _orders.Count > 0:
                    Learn(node, _orders[random.Next(_orders.Count)]);
                    break;
                default:
                    Pass(node, nodes, isAnswered: random.Next(3) > 0);
                    break;
            }
        }

        foreach (var node in nodes)
            _orders.ForEach(order => Learn(node, order));
        for (var round = 0; round < 100 && nodes.Any(node => node.Machine.Wanted is not null); round++)
            nodes.ForEach(node => Pass(node, nodes, isAnswered: true));

        var last = _orders.OrderBy(order => order.Sequence).ThenBy(order => order.Id).Last();
        Assert.All(nodes, node => Assert.Equal((last.Id, null), (node.Machine.Current!.Order.Id, node.Machine.Wanted)));
    }

    public void Dispose() => _operator.Dispose();

    private void Command(Node node, RuleMaker rules, Random random)
    {
        var before = node.Machine.Current?.Rules ?? RuleSet.Empty;
        var change = rules.Change(before);
        if (before.With([change], out _) is not { } after)
            return;
        var sequence = node.Known.Select(order => order.Sequence).DefaultIfEmpty().Max() + 1;
        var order = OperatorOrder.Sign(OrderKind.Rules, Flock, (Id128)(ulong)random.NextInt64(), sequence, RuleOrder.Write(before, after, random.Next(2) == 0 ? [change] : []), _operator);
        if (node.Machine.Offer(_now, SignedRules.Join(order, after)!, OperatorRoster.Empty) is not null)
            return;
        _orders.Add(order);
        Learn(node, order);
    }

    private void Learn(Node node, OperatorOrder order)
    {
        if (node.Known.Add(order))
            Step(node, outbox => node.Machine.Learn(_now, order, outbox));
    }

    private void Pass(Node node, List<Node> nodes, bool isAnswered)
    {
        _now += TimeSpan.FromMilliseconds(100);
        if (node.Asked is { } asked)
        {
            node.Asked = null;
            if (isAnswered)
                Step(node, outbox => Assert.True(node.Machine.Answer(_now, nodes[(int)asked.Low].Machine.Current?.ToBytes() ?? [], Flock, outbox)));
            else
                node.Machine.Unanswered(_now);
            return;
        }
        _now = node.Machine.NextDeadline < Instant.Never ? Instant.Max(_now, node.Machine.NextDeadline) : _now;
        Step(node, outbox => node.Machine.Tick(_now, [.. Enumerable.Range(0, Nodes).Where(i => nodes[i] != node).Select(i => new NodeId(0, (ulong)i))], isWhole: true, outbox));
    }

    private static void Step(Node node, Action<TrustOutbox> step)
    {
        var (outbox, before) = (new TrustOutbox(), node.Machine.Current);
        step(outbox);
        node.Asked = outbox.Ask ?? node.Asked;
        Assert.True(before is null || OperatorOrder.Compare(node.Machine.Current!.Order, before.Order) >= 0, "An older set came in the place of a newer one.");
    }

    private sealed class Node(TrustMachine machine)
    {
        public TrustMachine Machine { get; set; } = machine;
        public HashSet<OperatorOrder> Known { get; } = [];
        public NodeId? Asked { get; set; }
    }
}
