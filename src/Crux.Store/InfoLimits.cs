using System.Buffers;
using System.Text;
using Crux.Store.Wire;

namespace Crux.Store;

/// <summary>The limits on keys, values and transactions. Input beyond them is refused with <see cref="InfoFault.Refused"/>.</summary>
public static class InfoLimits
{
    /// <summary>The longest key, in UTF-8.</summary>
    public const int MaxKeyBytes = 1024;

    /// <summary>The largest value.</summary>
    public const int MaxValueBytes = 512 << 10;

    /// <summary>The most conditions and writes in one transaction.</summary>
    public const int MaxOperations = 1024;

    /// <summary>The most keys and values in one transaction.</summary>
    public const int MaxTransactionBytes = 2 << 20;

    /// <summary>The most that the store holds. At this size only transactions that don't make it larger succeed.</summary>
    public const int MaxStoreBytes = 64 << 20;

    /// <summary>Applications can't make the store larger than this.</summary>
    public const int MaxStoreBytesForApps = 48 << 20;

    /// <summary>One application can't make its own keys and values larger than this.</summary>
    public const int MaxAppBytes = 16 << 20;

    /// <summary>From this size on <c>crux status</c> and <c>crux doctor</c> warn.</summary>
    public const int WarnAtBytes = 40 << 20;

    /// <summary>The most keepers that an operator can choose.</summary>
    public const int MaxKeepers = 7;

    /// <summary>Holds the keepers that the operator chose, as a <see cref="Roster"/>.</summary>
    public const string ChosenKeepersKey = ReservedPrefix + "info/keepers";

    /// <summary>Keys that start with this belong to Crux itself.</summary>
    public const string ReservedPrefix = "crux/";

    /// <summary>What is wrong with a key; null if nothing is.</summary>
    public static string? FindKeyProblem(string key) =>
        key.Length == 0 ? "A key can't be empty." : FindPrefixProblem(key);

    /// <summary>What is wrong with a prefix; null if nothing is.</summary>
    public static string? FindPrefixProblem(string prefix)
    {
        if (prefix.Length > MaxKeyBytes || Encoding.UTF8.GetByteCount(prefix) > MaxKeyBytes)
            return $"A key has at most {MaxKeyBytes} bytes. Use a shorter one.";
        for (var rest = prefix.AsSpan(); !rest.IsEmpty; )
        {
            if (
                Rune.DecodeFromUtf16(rest, out var rune, out var length) != OperationStatus.Done
                || Rune.IsControl(rune)
            )
                return "A key must be valid Unicode without control characters.";
            rest = rest[length..];
        }
        return null;
    }

    internal static string? FindProblem(Command command)
    {
        if (command.Id.Length > Id128.SizeBytes)
            return $"A request id has at most {Id128.SizeBytes} bytes.";
        if (command.Conditions.Count + command.Writes.Count > MaxOperations)
            return $"A transaction has at most {MaxOperations} conditions and writes. Split it.";
        var keys = command
            .Conditions.Select(condition => condition.Key)
            .Concat(command.Writes.Select(write => write.Key))
            .ToList();
        if (keys.Select(FindKeyProblem).FirstOrDefault(problem => problem is not null) is { } badKey)
            return badKey;
        if (command.Conditions.FirstOrDefault(condition => condition.Revision < 0) is { } negative)
            return $"The condition on '{negative.Key}' has a negative revision. Use 0 for a key that must not exist.";
        if (command.Writes.FirstOrDefault(write => write.Value.Length > MaxValueBytes) is { } large)
            return $"The value of '{large.Key}' has {large.Value.Length} bytes, and the limit is {MaxValueBytes >> 10} KiB. Store large data with 'crux files put'.";
        if (command.Writes.CountBy(write => write.Key).FirstOrDefault(count => count.Value > 1).Key is { } twice)
            return $"The transaction writes '{twice}' twice. Write each key once.";
        return
            keys.Sum(Encoding.UTF8.GetByteCount) + command.Writes.Sum(write => write.Value.Length) > MaxTransactionBytes
            ? $"A transaction has at most {MaxTransactionBytes >> 20} MiB of keys and values. Split it."
            : null;
    }
}
