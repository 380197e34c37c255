using System.Text;
using Crux.Store.Wire;
using Google.Protobuf;

namespace Crux.Store.State;

/// <summary>The replicated state: keys, values, and the results of recent commands. The same commands give the same state on every keeper.</summary>
internal sealed class InfoState
{
    /// <summary>What a key counts towards the store's size beyond its name and value.</summary>
    private const int KeyOverheadBytes = 128;

    private readonly Dictionary<string, Item> _items = new(StringComparer.Ordinal);
    private readonly SortedSet<string> _keys = new(StringComparer.Ordinal);
    private readonly Dictionary<ByteString, Receipt> _receipts = [];
    private readonly Queue<Receipt> _receiptOrder = new();
    private long _forgottenIndex;

    /// <param name="image">From <see cref="ToImage"/>; empty for a new store.</param>
    public InfoState(ByteString image, int historyRevisions)
    {
        var saved = StateImage.Parser.ParseFrom(image);
        (Revision, _forgottenIndex) = (saved.Revision, saved.ForgottenIndex);
        History = new ChangeHistory(Revision, historyRevisions);
        foreach (var item in saved.Items)
        {
            _items.Add(item.Key, item);
            _keys.Add(item.Key);
            SizeBytes += SizeOf(item.Key, item.Value);
        }
        foreach (var receipt in saved.Receipts)
            Remember(receipt);
    }

    public long Revision { get; private set; }

    public long SizeBytes { get; private set; }

    public int Count => _items.Count;

    public ChangeHistory History { get; }

    public Item? Get(string key) => _items.GetValueOrDefault(key);

    public IEnumerable<Item> List(string prefix) =>
        _keys.Max is { } last && string.CompareOrdinal(prefix, last) <= 0
            ? _keys
                .GetViewBetween(prefix, last)
                .TakeWhile(key => key.StartsWith(prefix, StringComparison.Ordinal))
                .Select(key => _items[key])
            : [];

    /// <summary>Applies the command at a log index. A repeated command changes nothing and gets its first result.</summary>
    public Receipt Apply(long index, Command command)
    {
        if (_receipts.TryGetValue(command.Id, out var earlier))
            return earlier;
        if (command.AfterIndex < _forgottenIndex)
            return new Receipt { Code = ReplyCode.Expired };
        var holds = command.Conditions.All(condition => (Get(condition.Key)?.Revision ?? 0) == condition.Revision);
        var growth = command.Writes.Sum(write =>
            (write.HasValue ? SizeOf(write.Key, write.Value) : 0)
            - (Get(write.Key) is { } old ? SizeOf(old.Key, old.Value) : 0)
        );
        var isFull =
            holds
            && growth > 0
            && SizeBytes + growth
                > (command.ByApplication ? InfoLimits.MaxStoreBytesForApps : InfoLimits.MaxStoreBytes);
        if (holds && !isFull && command.Writes.Count > 0)
        {
            Revision++;
            SizeBytes += growth;
            foreach (var write in command.Writes)
                Change(write);
            History.Add(new Batch { Revision = Revision, Writes = { command.Writes } });
        }
        var receipt = new Receipt
        {
            Id = command.Id,
            Index = index,
            Code = isFull ? ReplyCode.Refused : ReplyCode.Ok,
            Succeeded = holds && !isFull,
            Revision = Revision,
        };
        Remember(receipt);
        return receipt;
    }

    public ByteString ToImage() =>
        new StateImage
        {
            Revision = Revision,
            ForgottenIndex = _forgottenIndex,
            Items = { List("") },
            Receipts = { _receiptOrder },
        }.ToByteString();

    public static long SizeOf(string key, ByteString value) =>
        KeyOverheadBytes + Encoding.UTF8.GetByteCount(key) + value.Length;

    private void Change(Write write)
    {
        if (write.HasValue)
        {
            _items[write.Key] = new Item
            {
                Key = write.Key,
                Value = write.Value,
                Revision = Revision,
            };
            _keys.Add(write.Key);
        }
        else if (_items.Remove(write.Key))
        {
            _keys.Remove(write.Key);
        }
    }

    private void Remember(Receipt receipt)
    {
        _receipts.Add(receipt.Id, receipt);
        _receiptOrder.Enqueue(receipt);
        if (_receiptOrder.Count <= GroupInfoOptions.Receipts)
            return;
        var oldest = _receiptOrder.Dequeue();
        _receipts.Remove(oldest.Id);
        _forgottenIndex = oldest.Index;
    }
}
