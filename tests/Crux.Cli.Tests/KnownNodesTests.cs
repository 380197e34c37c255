using Crux.Operations;

namespace Crux.Cli.Tests;

public sealed class KnownNodesTests : IDisposable
{
    private readonly TemporaryFolder _folder = new();

    [Fact]
    public void A_node_that_sees_few_takes_nobody_off_the_list_and_one_that_sees_the_flock_does()
    {
        Learn([1, 2, 3, 4, 5], isWhole: true, []);
        Learn([9], isWhole: true, []);
        AssertKnown(1, 2, 3, 4, 5, 9);
        Learn([1, 2, 3, 4], isWhole: false, []);
        AssertKnown(1, 2, 3, 4, 5, 9);
        Learn([9], isWhole: true, [3, 77]);
        AssertKnown(1, 2, 4, 5, 9);
        Learn([1, 2, 6], isWhole: true, []);
        AssertKnown(1, 2, 6);
    }

    /// <summary>It stayed for an hour, and its thief could be the one to be asked for the next list.</summary>
    [Theory, InlineData("revoke"), InlineData("deny")]
    public async Task Whom_an_operator_shuts_out_is_off_its_list_at_once(string word)
    {
        await using var node = await StaticNode.StartAsync();
        node.Desk.Key.Write(_folder.At("prod.operator"));
        Learn([1, 2, 10], isWhole: true, []);
        File.SetLastWriteTimeUtc(Open().Path, DateTime.UnixEpoch);
        Assert.Equal(ExitCode.Ok, (await node.RunAsync("node", word, "node2", "--operator-key", _folder.At("prod.operator"))).Code);
        AssertKnown(1, 10);
        Assert.True(Open().IsOld);
    }

    public void Dispose() => _folder.Dispose();

    private void Learn(int[] members, bool isWhole, int[] shutOut) =>
        Open().Learn([.. members.Select(number => (StaticNode.Id(number), $"node{number}"))], isWhole, shutOut.Select(number => StaticNode.Id(number)));

    private void AssertKnown(params int[] numbers)
    {
        var known = Open();
        Assert.Equal(numbers, Enumerable.Range(0, 100).Where(number => known.Contains(StaticNode.Id(number))));
    }

    private KnownNodes Open() => KnownNodes.Of(_folder.At("prod.operator"));
}
