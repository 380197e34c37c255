using System.Globalization;

namespace Crux.Operations;

/// <summary>
/// The flocks that an operator's key has given orders to: a file beside the key, <c>NAME.operator.flocks</c>. A signature shows that something was once
/// ordered; whose signature counts, and that something newer was ordered since, has to be remembered.
/// </summary>
/// <remarks>A line for each: <c>BLOC/NAME/UUID</c>, and the three words of a <see cref="KnownFlock"/>.</remarks>
public sealed class KnownFlocks
{
    private const string Remedy = "move it away, and run the next signed command on a node that you trust";

    private readonly string _keyPath;
    private readonly KeyCompanion _file;
    private readonly SortedDictionary<string, KnownFlock> _flocks = new(StringComparer.Ordinal);

    /// <summary>Those of a key; none where there is no file yet.</summary>
    /// <exception cref="Failure">It can't be used; the message says what to do.</exception>
    public KnownFlocks(string keyPath)
    {
        (_keyPath, _file) = (keyPath, new KeyCompanion(keyPath + ".flocks"));
        foreach (var line in _file.ReadLines(Remedy))
        {
            if (line.Split(' ') is not [var flock, var root, var first, var second]
                || !ulong.TryParse(first, CultureInfo.InvariantCulture, out var roster) || !ulong.TryParse(second, CultureInfo.InvariantCulture, out var rules))
                throw new Failure(ExitCode.Refused, $"{Path} is damaged: {Remedy}.");
            _flocks[flock] = new(root, roster, rules);
        }
    }

    public string Path => _file.Path;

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
        _file.WriteLines(now._flocks.Select(it => string.Create(CultureInfo.InvariantCulture, $"{it.Key} {it.Value.Root} {it.Value.RosterSequence} {it.Value.RulesSequence}")));
    }
}
