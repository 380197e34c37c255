using Crux.Services.Reeve;
using Microsoft.Extensions.Time.Testing;

namespace Crux.Services.Tests.Reeve;

public sealed class KeyGenerationsTests
{
    private static readonly TimeSpan Day = TimeSpan.FromHours(24);

    private readonly FakeTimeProvider _time = new(new DateTimeOffset(2026, 1, 1, 0, 0, 0, TimeSpan.Zero));
    private readonly List<KeyBook> _kept = [];
    private bool _mayTurn = true;

    [Fact]
    public void All_keys_are_turned_once_a_day_and_the_last_ones_count_until_the_next_turn()
    {
        using var generations = Open(null);
        generations.Start();
        var first = generations.Current.Others;
        var seen = new List<KeyGeneration> { first };
        for (var hour = 0; hour < 24 * 10; hour++)
        {
            _time.Advance(TimeSpan.FromHours(1));
            if (generations.Current.Others != seen[^1])
                seen.Add(generations.Current.Others);
        }

        Assert.InRange(seen.Count - 1, 8, 11);
        Assert.All(seen.Zip(seen.Skip(1)), pair => Assert.Equal((pair.First.Number + 1, pair.First.Number), (pair.Second.Number, pair.Second.Oldest)));
        Assert.Equal(generations.Current, _kept[^1]);
    }

    [Fact]
    public void A_turn_that_would_be_everybody_s_is_known_before_it_is_made()
    {
        using var generations = Open(null);
        for (var name = 0; name < KeyGenerations.MaxNamed; name++)
            generations.Turn($"web_{name}", atOnce: false);
        Assert.Equal((false, true, true), (generations.TurnsAll("web_0"), generations.TurnsAll("one-more"), generations.TurnsAll("")));
        // The last room may have been taken since its caller was let through for one name.
        Assert.Throws<InvalidOperationException>(() => generations.Turn("one-more", atOnce: true, mayBeAll: false));
    }

    [Fact]
    public void A_turn_waits_while_no_steward_could_spread_the_new_keys()
    {
        using var generations = Open(null);
        generations.Start();
        var before = generations.Current.Others;
        _mayTurn = false;
        for (var hour = 0; hour < 60; hour++)
            _time.Advance(TimeSpan.FromHours(1));
        Assert.Equal(before, generations.Current.Others);

        _mayTurn = true;
        _time.Advance(KeyGenerations.Recheck);
        Assert.Equal(before.Number + 1, generations.Current.Others.Number);
    }

    [Fact]
    public void A_node_that_starts_again_goes_on_where_it_was_and_turns_when_it_was_due()
    {
        using (var before = Open(null))
            before.Turn("web", atOnce: true);
        _time.Advance(TimeSpan.FromHours(20));

        using var after = Open(_kept[^1]);
        Assert.Equal(_kept[^1], after.Current);
        after.Start();
        var number = after.Current.Others.Number;
        for (var hour = 0; hour < 7; hour++)
            _time.Advance(TimeSpan.FromHours(1));
        Assert.True(after.Current.Others.Number > number);
    }

    [Fact]
    public void One_service_can_be_turned_alone_and_numbers_only_grow()
    {
        using var generations = Open(null);
        var start = generations.Current.Others;

        var web = generations.Turn("web", atOnce: true);
        Assert.Equal((web.Number, start), (web.Oldest, generations.Current.Of("galumph2_3")));
        var all = generations.Turn("", atOnce: false);
        Assert.Equal((web.Number + 1, start.Number), (all.Number, all.Oldest));
        // What was taken back stays so.
        Assert.Equal(new KeyGeneration(all.Number, web.Number), generations.Current.Of("web"));
    }

    [Fact]
    public void A_service_more_than_can_be_named_turns_all()
    {
        using var generations = Open(null);
        for (var i = 0; i < KeyGenerations.MaxNamed; i++)
            generations.Turn($"service{i}", atOnce: false);
        var before = generations.Current.Others;

        var turned = generations.Turn("one-more", atOnce: false);

        Assert.Equal(KeyGenerations.MaxNamed, generations.Current.Named.Count);
        Assert.True(turned == generations.Current.Others && turned.Number > before.Number);
    }

    /// <summary>One user's processes used up all names for good, and from then on each service that was revoked took all others' keys with it.</summary>
    [Fact]
    public void Names_are_free_again_once_all_keys_were_turned()
    {
        using var generations = Open(null);
        for (var i = 0; i < KeyGenerations.MaxNamed; i++)
            generations.Turn($"service{i}", atOnce: false);
        generations.Turn("", atOnce: false);
        generations.Turn("", atOnce: false);
        Assert.Empty(generations.Current.Named);
        Assert.False(generations.TurnsAll("one-more"));
    }

    [Fact]
    public void A_full_disk_keeps_no_node_from_starting_with_new_keys()
    {
        var isFull = true;
        using var generations = new KeyGenerations(_time, Day, null, book => _kept.Add(isFull ? throw new IOException("the disk is full") : book), () => true);
        var first = generations.Current.Others;
        isFull = false;
        Assert.Equal(first.Number + 1, generations.Turn("", atOnce: false).Number);
        Assert.Equal(generations.Current, Assert.Single(_kept));
    }

    [Fact]
    public void A_turn_that_can_t_be_kept_is_none()
    {
        using var generations = new KeyGenerations(_time, Day, KeyBook.New(_time.GetUtcNow()), _ => throw new IOException("the disk is full"), () => true);
        var before = generations.Current;

        Assert.Throws<IOException>(() => generations.Turn("", atOnce: false));

        Assert.Equal(before, generations.Current);
    }

    /// <summary>A service whose keys were revoked while its disk was full stayed without new ones for a day.</summary>
    [Theory, InlineData(true), InlineData(false)]
    public void A_turn_that_is_owed_or_due_is_told_of_while_the_disk_refuses_and_made_when_it_no_longer_does(bool isOwed)
    {
        var (isFull, told) = (true, new List<string>());
        using var generations = new KeyGenerations(
            _time, Day, KeyBook.New(_time.GetUtcNow()), book => _kept.Add(isFull ? throw new IOException("the disk is full") : book), () => true) { Stuck = told.Add };
        var before = generations.Current.Others.Number;
        if (isOwed)
        {
            generations.Owe("web", atOnce: true);
            generations.Owe("web", atOnce: false);
        }
        else
        {
            generations.Start();
        }
        for (var hour = 0; hour < 30; hour++)
            _time.Advance(TimeSpan.FromHours(1));
        Assert.Equal(Assert.Single(told), generations.NotKept);

        isFull = false;
        for (var time = 0; time < 2; time++)
            _time.Advance(isOwed ? KeyGenerations.RetryPeriod : KeyGenerations.Recheck);
        Assert.Equal(new KeyGeneration(before + 1, isOwed ? before + 1 : before), Assert.Single(_kept).Of("web"));
        Assert.Null(generations.NotKept);
    }

    private KeyGenerations Open(KeyBook? remembered) => new(_time, Day, remembered, _kept.Add, () => _mayTurn);
}
