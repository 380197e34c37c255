using Crux.Pastiche.Swarm;

namespace Crux.Pastiche.Tests.Swarm;

public sealed class PiecePickerTests
{
    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);

    private readonly PiecePicker _picker = new(100, [0], new Random(1));

    [Fact]
    public void The_rarest_missing_piece_goes_first_and_to_one_neighbour()
    {
        var (a, b, c) = (Neighbour(true, 0, 1, 2, 70, 100, -1), Neighbour(true, 1, 2), Neighbour(true, 1));

        Assert.Equal(
            [70, 2, 1, null],
            new[] { a, b, c, Neighbour(true, 0, 1, 2, 70) }.Select(source => _picker.Pick(source, TimeSpan.Zero))
        );
    }

    [Fact]
    public void The_piece_of_a_late_or_lost_neighbour_goes_to_another()
    {
        var (a, b, c) = (Neighbour(true, 5), Neighbour(true, 5), Neighbour(true, 5));
        _picker.Pick(a, TimeSpan.Zero);

        Assert.Equal(
            [null, 5, null],
            [_picker.Pick(b, Second), _picker.Pick(b, 3.5 * Second), _picker.Pick(c, 3.5 * Second)]
        );
        _picker.Remove(b);
        Assert.Equal(5, _picker.Pick(c, 3.5 * Second));
        Assert.Equal(
            (true, false, 98),
            (_picker.Receive(c, 4 * Second), _picker.Receive(a, 4 * Second), _picker.Missing)
        );
    }

    [Fact]
    public void Another_rack_is_asked_only_for_what_the_own_rack_lacks_or_is_slow_with()
    {
        var (near, far) = (Neighbour(true, 1, 2), Neighbour(false, 1, 2, 3, 4));
        _picker.Pick(near, TimeSpan.Zero);
        for (var i = 0; i < 2; i++)
        {
            Assert.InRange(_picker.Pick(far, i * Second)!.Value, 3, 4);
            _picker.Receive(far, (i + 1) * Second);
        }

        Assert.Null(_picker.Pick(far, 2 * Second));
        Assert.Equal(3 - near.Requested, _picker.Pick(far, 5 * Second));
    }

    [Fact]
    public void A_seed_sends_no_piece_twice_before_all_are_out()
    {
        var round = new SeedRound(60);
        var nodes = Enumerable
            .Range(1, 4)
            .Select(seed => new PiecePicker(60, [], new Random(seed)))
            .Select(picker => (Picker: picker, Seed: picker.Add(isNear: true)))
            .ToList();
        var sent = new HashSet<int?>();
        foreach (var (picker, seed) in Enumerable.Repeat(nodes, 15).SelectMany(all => all))
        {
            picker.Learn(seed, [], isComplete: true, round.Suggest());
            Assert.True(sent.Add(picker.Pick(seed, TimeSpan.Zero)));
            picker.Receive(seed, Second);
        }
        Assert.Null(round.Suggest());
    }

    [Fact]
    public void A_newcomer_gets_neighbours_in_its_own_rack_and_in_others()
    {
        var roster = new SwarmRoster(new Random(1));
        var given = Enumerable
            .Range(0, 1000)
            .Select(node => roster.Join(new Holder { NodeId = $"{node}", Rack = $"{node % 25}" }))
            .ToList();

        Assert.All(given.Index().Skip(500), it =>
            Assert.InRange(it.Item.Count(other => other.Rack == $"{it.Index % 25}"), 5, SwarmRoster.Given - 1)
        );
        Assert.All(given.Index(), it => Assert.DoesNotContain(it.Item, other => other.NodeId == $"{it.Index}"));
    }

    [Fact]
    public void A_rate_limit_spaces_its_callers_and_saves_up_only_a_short_burst()
    {
        var limit = new RateLimit(1000, TimeProvider.System);

        Assert.Equal(
            [Second, 3 * Second, 0.95 * Second],
            [limit.Take(1000, TimeSpan.Zero), limit.Take(2000, TimeSpan.Zero), limit.Take(1000, 100 * Second)]
        );
    }

    private PieceSource Neighbour(bool isNear, params int[] pieces)
    {
        var source = _picker.Add(isNear);
        _picker.Learn(source, pieces, isComplete: false, suggestion: null);
        return source;
    }
}
