using Crux.Backups.Sites;
using Crux.Intent.Hordes;
using Crux.Store.Wire;
using Google.Protobuf;

namespace Crux.Backups.Tests;

public sealed class RemovedAccessTests
{
    private const string Operators = HordeKeys.Prefix + "operators/shop/";

    private readonly Backup _backup = new()
    {
        Items =
        {
            ItemOf("a list", "old"),
            ItemOf(Operators + "ann", "deploy"),
            ItemOf(Operators + "bob", "deploy"),
            ItemOf(Operators + "cat", "deploy"),
        },
    };

    private IEnumerable<string> Restored =>
        _backup
            .Items.Where(item => item.Key != HordeKeys.Lock)
            .Select(item => $"{item.Key.Replace(Operators, "")}={item.Value.ToStringUtf8()}");

    [Fact]
    public void An_operator_who_was_removed_or_demoted_since_stays_so_and_all_else_is_restored()
    {
        Item[] later =
        [
            ItemOf(HordeKeys.Lock, ""),
            ItemOf("a list", "new"),
            ItemOf(Operators + "ann", "deploy"),
            ItemOf(Operators + "cat", "view"),
        ];

        var changed = RemovedAccess.Limit(_backup, later);

        Assert.Equal(["a list=old", "ann=deploy", "cat=view"], Restored);
        Assert.Equal(["the operator shop/bob", "the operator shop/cat"], changed);
        Assert.Contains(_backup.Items, item => item.Key == HordeKeys.Lock);
    }

    [Fact]
    public void A_new_store_has_removed_nobody()
    {
        Assert.Empty(RemovedAccess.Limit(_backup, [ItemOf("a list", "new")]));
        Assert.Equal(["a list=old", "ann=deploy", "bob=deploy", "cat=deploy"], Restored);
    }

    private static Item ItemOf(string key, string value) => new() { Key = key, Value = ByteString.CopyFromUtf8(value) };
}
