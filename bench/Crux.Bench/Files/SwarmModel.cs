using System.Runtime.InteropServices;
using Crux.Pastiche;
using Crux.Pastiche.Swarm;

namespace Crux.Bench.Files;

/// <summary>
/// A swarm on virtual time, around the real picker, roster and seed. Links of 1 Gbit/s each way are the only bottleneck, and one step is one piece's time on such a link.
/// It leaves out handshakes, TCP's losses, CPU and disks.
/// </summary>
internal sealed class SwarmModel
{
    private const int RackSize = 40;
    private const float SlowShare = 0.02f,
        DyingShare = 0.05f,
        SlowRate = 0.1f;

    /// <summary>The run ends after this many times one copy, even if nodes are unfinished.</summary>
    private const int MaxCopies = 3;

    private static readonly TimeSpan Step = TimeSpan.FromSeconds(PasticheLimits.PieceBytes * 8 / 1e9);

    private readonly List<Node> _nodes = [];
    private readonly int _pieces;
    private readonly float[] _demand,
        _share;
    private long _transfers,
        _farTransfers;

    public SwarmModel(int nodes, long sizeBytes, int seed)
    {
        var random = new Random(seed);
        var roster = new SwarmRoster(random);
        (_pieces, _demand, _share) = (
            (int)(sizeBytes / PasticheLimits.PieceBytes),
            new float[nodes + 1],
            new float[nodes + 1]
        );
        var neighbours = new List<List<int>>();
        for (var id = 0; id <= nodes; id++)
        {
            var fate = id == 0 ? 1 : random.NextSingle();
            _nodes.Add(
                new Node(
                    new PiecePicker(_pieces, id == 0 ? Enumerable.Range(0, _pieces) : [], random),
                    new SeedRound(_pieces),
                    random.Next(Math.Max(1, nodes / RackSize))
                )
                {
                    Rate = fate < SlowShare ? SlowRate : 1,
                    DiesAt = fate is >= SlowShare and < SlowShare + DyingShare ? random.Next(_pieces) : int.MaxValue,
                }
            );
            neighbours.Add(
                roster
                    .Join(new Holder { NodeId = $"{id}", Rack = $"{_nodes[id].Rack}" })
                    .ConvertAll(holder => int.Parse(holder.NodeId, provider: null))
            );
            neighbours[id]
                .FindAll(other => neighbours[other].Count < SwarmRoster.MaxNeighbours)
                .ForEach(other => neighbours[other].Add(id));
        }
        foreach (var (node, others) in _nodes.Zip(neighbours))
            node.Links =
            [
                .. others.Select(other => new Link
                {
                    From = other,
                    Source = node.Picker.Add(_nodes[other].Rack == node.Rack),
                }),
            ];
    }

    /// <summary>The share of pieces that crossed racks.</summary>
    public double FarShare => (double)_farTransfers / _transfers;

    /// <summary>When each node that is neither slow nor dying was done, in units of one copy's time, sorted.</summary>
    public List<double> Run(CancellationToken cancellationToken)
    {
        var healthy = _nodes.Skip(1).Where(node => node is { Rate: 1, DiesAt: int.MaxValue }).ToList();
        for (var step = 0; step < MaxCopies * _pieces && healthy.Exists(node => node.Picker.Missing > 0); step++)
        {
            cancellationToken.ThrowIfCancellationRequested();
            for (var id = 0; id < _nodes.Count; id++)
                (_share[id], _demand[id]) = (
                    step >= _nodes[id].DiesAt || _demand[id] == 0 ? 0 : _nodes[id].Rate / _demand[id],
                    0
                );
            foreach (var node in _nodes)
            {
                if (node.Picker.Missing > 0 && step < node.DiesAt)
                    Advance(node, step);
            }
        }
        return
        [
            .. healthy
                .Select(node => node.Picker.Missing > 0 ? double.PositiveInfinity : (double)node.LastPieceAt / _pieces)
                .Order(),
        ];
    }

    // A sender divides its rate by its receivers' weights. A receiver that is offered too much loses the excess and lowers its weight, as TCP would slow down.
    private void Advance(Node node, int step)
    {
        var offered = 0f;
        foreach (ref var link in node.Links.AsSpan())
            offered += link.IsBusy ? _share[link.From] * node.Weight : 0;
        var room = node.Rate / Math.Max(offered, 1e-6f);
        var factor = node.Weight * Math.Min(1, room);
        node.Weight = Math.Clamp(node.Weight * room, 1e-3f, 1);
        foreach (ref var link in node.Links.AsSpan())
        {
            if (link.IsBusy ? (link.Progress += _share[link.From] * factor) >= 1 : link.WakeAt <= step)
                Exchange(node, ref link, step);
            if (link.IsBusy)
                _demand[link.From] += node.Weight;
        }
    }

    // As in a real download, the news that comes with a piece is as old as its request, and a dead neighbour just stays silent.
    private void Exchange(Node node, ref Link link, int step)
    {
        var (sender, now) = (_nodes[link.From], Step * step);
        int? next = null;
        if (link.IsBusy)
        {
            if (link.Source.Requested is { } piece && node.Picker.Receive(link.Source, now))
                node.Arrivals.Add(piece);
            (node.LastPieceAt, _transfers, _farTransfers) = (
                step,
                _transfers + 1,
                _farTransfers + (link.Source.IsNear ? 0 : 1)
            );
            next = LearnAndPick(node, ref link, sender, now);
        }
        if (
            next is null
            && step < sender.DiesAt
            && (!link.IsBusy || link.Source.Latency >= node.Picker.PollPause(link.Source))
        )
        {
            link.AskedAt = step;
            Ask(ref link, sender, suggests: step == 0);
            next = LearnAndPick(node, ref link, sender, now);
        }
        (link.Progress, link.IsBusy) = (link.IsBusy && next is not null ? link.Progress - 1 : 0, next is not null);
        link.AskedAt = link.IsBusy ? step : link.AskedAt;
        if (link.IsBusy)
            Ask(ref link, sender, suggests: true);
        else
            link.WakeAt =
                step < sender.DiesAt
                    ? link.AskedAt + (int)Math.Ceiling(node.Picker.PollPause(link.Source) / Step)
                    : int.MaxValue;
    }

    private static void Ask(ref Link link, Node sender, bool suggests) =>
        (link.Announced, link.IsComplete, link.Suggestion) = (
            sender.Arrivals.Count,
            sender.Picker.Missing == 0,
            suggests && sender.Picker.Missing == 0 ? sender.Round.Suggest() : null
        );

    private static int? LearnAndPick(Node node, ref Link link, Node sender, TimeSpan now)
    {
        node.Picker.Learn(
            link.Source,
            CollectionsMarshal.AsSpan(sender.Arrivals)[link.Learned..link.Announced],
            link.IsComplete,
            link.Suggestion
        );
        link.Learned = link.Announced;
        return node.Picker.Pick(link.Source, now);
    }

    private struct Link
    {
        public PieceSource Source;
        public int From,
            AskedAt,
            WakeAt,
            Learned,
            Announced;
        public int? Suggestion;
        public float Progress;
        public bool IsBusy,
            IsComplete;
    }

    private sealed record Node(PiecePicker Picker, SeedRound Round, int Rack)
    {
        public float Rate { get; init; }

        public int DiesAt { get; init; }

        public List<int> Arrivals { get; } = [];

        public Link[] Links { get; set; } = [];

        public float Weight { get; set; } = 1;

        public int LastPieceAt { get; set; }
    }
}
