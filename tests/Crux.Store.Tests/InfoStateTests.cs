using Crux.Store.State;
using Crux.Store.Wire;
using Google.Protobuf;

namespace Crux.Store.Tests;

public sealed class InfoStateTests
{
    private static readonly ByteString Largest = ByteString.CopyFrom(new byte[InfoLimits.MaxValueBytes]);

    [Fact]
    public void A_retry_gets_the_first_result_after_a_snapshot_and_is_refused_once_that_is_forgotten()
    {
        var state = new InfoState(ByteString.Empty, 10);
        var first = state.Apply(1, Put(1, "k"));
        state = new InfoState(state.ToImage(), 10);
        Assert.Equal(first, state.Apply(2, Put(1, "k")));

        for (var index = 3; index < 3 + GroupInfoOptions.Receipts; index++)
            state.Apply(index, Put(index, "other"));
        Assert.Equal(ReplyCode.Expired, new InfoState(state.ToImage(), 10).Apply(100_000, Put(1, "k")).Code);
        Assert.Equal(1, state.Get("k")!.Revision);
    }

    [Fact]
    public void A_full_store_refuses_growth_and_takes_deletes()
    {
        var state = new InfoState(ByteString.Empty, 10);
        var receipts = Enumerable
            .Range(1, 128)
            .Select(index => state.Apply(index, Put(index, $"k{index}", Largest)))
            .ToList();

        Assert.Equal((127, ReplyCode.Refused), (state.Count, receipts[^1].Code));
        Assert.True(state.Apply(129, new Command { Writes = { new Write { Key = "k1" } } }).Succeeded);
        Assert.True(state.Apply(130, Put(130, "k128", Largest)).Succeeded);
    }

    [Theory]
    [InlineData("", "a a/1 a/é ab b")]
    [InlineData("a/", "a/1 a/é")]
    [InlineData("b", "b")]
    [InlineData("c", "")]
    public void A_listing_has_the_keys_under_its_prefix_in_order(string prefix, string keys)
    {
        var state = new InfoState(ByteString.Empty, 10);
        foreach (var (index, key) in "b a/é ab a a/1".Split(' ').Index())
            state.Apply(index + 1, Put(index, key));

        Assert.Equal(keys, string.Join(' ', state.List(prefix).Select(item => item.Key)));
    }

    [Fact]
    public void Input_beyond_a_limit_is_refused()
    {
        Command[] refused =
        [
            Put(1, ""),
            Put(1, "a\0"),
            Put(1, "\ud800"),
            Put(1, new string('é', 513)),
            Put(1, "k", ByteString.CopyFrom(new byte[InfoLimits.MaxValueBytes + 1])),
            new() { Writes = { Enumerable.Range(0, 4).Select(i => new Write { Key = $"{i}", Value = Largest }) } },
            new()
            {
                Writes = { Enumerable.Range(0, InfoLimits.MaxOperations + 1).Select(i => new Write { Key = $"{i}" }) },
            },
            new()
            {
                Conditions =
                {
                    new Condition { Key = "k", Revision = -1 },
                },
            },
        ];

        Assert.All(refused, command => Assert.NotNull(InfoLimits.FindProblem(command)));
        Assert.Null(InfoLimits.FindProblem(Put(1, new string('é', 512), Largest)));
    }

    private static Command Put(int id, string key, ByteString? value = null) =>
        new()
        {
            Id = ByteString.CopyFromUtf8($"{id}"),
            Writes =
            {
                new Write { Key = key, Value = value ?? ByteString.Empty },
            },
        };
}
