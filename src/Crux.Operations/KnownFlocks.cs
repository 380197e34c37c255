using System.Globalization;
using Crux.Machines.Flock.Authority;

namespace Crux.Operations;

/// <summary>
/// The flocks that an operator's key has given orders to: a file beside the key, <c>NAME.operator.flocks</c>. A signature shows that something was once
/// ordered; whose signature counts, and that something newer was ordered since, has to be remembered.
/// </summary>
/// <remarks>A line for each: <c>BLOC/NAME/UUID</c>, and the three words of a <see cref="KnownFlock"/>.
/// A key that was made for a flock has such a line in its own file, so that a copy of the key alone knows the root key too.</remarks>
public sealed class KnownFlocks
{
    private const string Remedy = "move it away, and run the next signed command on a node that you trust";

    private const string KeyHeading = "Crux-Flock-v1: ";

    private readonly string _keyPath;
    private readonly KeyCompanion _file;
    private readonly SortedDictionary<string, KnownFlock> _flocks = new(StringComparer.Ordinal);

    /// <summary>Those of a key; none where there is no file yet.</summary>
    /// <exception cref="Failure">It can't be used; the message says what to do.</exception>
    public KnownFlocks(string keyPath)
    {
        (_keyPath, _file) = (keyPath, new KeyCompanion(keyPath + ".flocks"));
        foreach (var line in ReadHeading(keyPath).Concat(_file.ReadLines(Remedy)))
        {
            if (line.Split(' ') is not [var flock, var root, var first, var second]
                || !ulong.TryParse(first, CultureInfo.InvariantCulture, out var roster) || !ulong.TryParse(second, CultureInfo.InvariantCulture, out var rules))
                throw new Failure(ExitCode.Refused, $"{Path} is damaged: {Remedy}.");
            _flocks[flock] = new(root, roster, rules);
        }
    }

    public string Path => _file.Path;

    /// <summary>The line for the file of a new key. Empty unless the key that makes it knows the root key without the node's word.</summary>
    public static string HeadingFor(ClaimedAuthority claimed, string makerPath)
    {
        using var maker = OperatorOrders.Read(makerPath);
        var known = new KnownFlocks(makerPath);
        var root = claimed.Root.ToString();
        var isProven = claimed.Root == OperatorRoster.KeyOf(maker.PublicKey) || (known._flocks.Count > 0 && !known.Disputes(claimed.Flock, root));
        return isProven ? $"{KeyHeading}{LineOf(claimed.Flock, new(root, 0, 0))}\n" : "";
    }

    /// <summary>What is known of a flock under this root key; no orders where that is nothing.</summary>
    public KnownFlock Find(string flock, string root) => _flocks.GetValueOrDefault(flock) is { } known && known.Root == root ? known : new(root, 0, 0);

    /// <summary>Whether another root key was met than this. Of a flock that is new here as well: a node may call its flock what it likes.</summary>
    public bool Disputes(string flock, string root) =>
        _flocks.GetValueOrDefault(flock) is { } known ? known.Root != root : _flocks.Count > 0 && _flocks.Values.All(other => other.Root != root);

    /// <summary>Adds to what the file has by now: another command may have run meanwhile.</summary>
    /// <exception cref="Failure">It can't be written.</exception>
    public void Learn(string flock, KnownFlock news)
    {
        var now = new KnownFlocks(_keyPath);
        var before = now.Find(flock, news.Root);
        var after = new KnownFlock(news.Root, Math.Max(before.RosterSequence, news.RosterSequence), Math.Max(before.RulesSequence, news.RulesSequence));
        if (after == now._flocks.GetValueOrDefault(flock))
            return;
        now._flocks[flock] = after;
        _file.WriteLines(now._flocks.Select(it => LineOf(it.Key, it.Value)));
    }

    private static string LineOf(string flock, KnownFlock known) =>
        string.Create(CultureInfo.InvariantCulture, $"{flock} {known.Root} {known.RosterSequence} {known.RulesSequence}");

    private static List<string> ReadHeading(string keyPath)
    {
        try
        {
            return [.. File.ReadLines(keyPath).Where(line => line.StartsWith(KeyHeading, StringComparison.Ordinal)).Select(line => line[KeyHeading.Length..].Trim())];
        }
        catch (Exception problem) when (problem is IOException or UnauthorizedAccessException)
        {
            // Reading the key itself reports this.
            return [];
        }
    }
}
