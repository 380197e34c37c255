using System.Security.Cryptography;
using Crux.Contracts.Files;
using Crux.Pastiche.Holders;

namespace Crux.Pastiche.Tests.Holders;

public sealed class HolderTableTests
{
    private static readonly string Sum = Checksum.FromHash(SHA256.HashData([])).ToString();

    private readonly HolderTable _table = new();

    [Fact]
    public void The_late_end_of_an_old_report_does_not_remove_the_new_one()
    {
        var (old, current) = (new object(), new object());
        _table.Set(Node(1), old, Holding(1, Sum));
        _table.Set(Node(1), current, Holding(1, Sum, Sum, "no checksum"));

        _table.End(Node(1), old);
        Assert.Equal(["n1"], Names(_table.List([], _ => true)));
        _table.End(Node(1), current);
        Assert.Empty(_table.List([], _ => true).Files);
    }

    [Fact]
    public void A_file_is_scarce_when_too_few_of_its_holders_are_reachable()
    {
        foreach (var number in new[] { 1, 2, 3 })
            _table.Set(Node(number), this, Holding(number, Sum));

        Assert.Empty(_table.ListScarce(3, _ => true));
        Assert.Equal(2, Assert.Single(_table.ListScarce(3, node => node != Node(2))).Holders.Count);
        Assert.Empty(_table.ListScarce(3, _ => false));
    }

    [Fact]
    public void A_nodes_own_answer_overrides_the_leaders()
    {
        _table.Set(Node(1), this, Holding(1, Sum));
        _table.Set(Node(2), this, Holding(2, Sum));

        var merged = ListingMerge.Of(
            _table.List([], _ => true),
            new Dictionary<NodeId, Inventory> { [Node(2)] = Holding(2), [Node(3)] = Holding(3, Sum) }
        );

        Assert.Equal(["n1", "n3"], Names(merged));
    }

    private static NodeId Node(int number) => new(0, (ulong)number);

    private static Inventory Holding(int number, params string[] sums) =>
        new()
        {
            Node = new Holder { Name = $"n{number}" },
            Files = { sums.Select(sum => new HeldFile { Checksum = sum }) },
        };

    private static IEnumerable<string> Names(FileListing listing) =>
        Assert.Single(listing.Files).Holders.Select(holder => holder.Name).Order();
}
