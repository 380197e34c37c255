namespace Crux.Operations;

/// <summary>
/// The nodes that an operator's key may be shown to and whose answers count: a file beside the key, <c>NAME.operator.nodes</c>. A node comes
/// into it by <c>--node-id</c>, and then by the word of nodes that stand in it.
/// </summary>
public sealed class KnownNodes
{
    private readonly KeyCompanion _file;
    
    // Replaced as a whole, because a connection may be checked while a session learns.
    private volatile Dictionary<NodeId, string> _names = [];

    private KnownNodes(string path) => _file = new(path);

    public string Path => _file.Path;

    /// <summary>Whether the list is so old that it should be read anew.</summary>
    public bool IsOld => !File.Exists(Path) || DateTime.UtcNow - File.GetLastWriteTimeUtc(Path) > TimeSpan.FromHours(1);

    /// <summary>The list that belongs to a key; empty where there is none yet.</summary>
    /// <exception cref="Failure">It can't be used; the message says what to do.</exception>
    public static KnownNodes Of(string keyPath)
    {
        var known = new KnownNodes(keyPath + ".nodes");
        known.Reload();
        return known;
    }

    /// <summary>Takes nodes off a key's list that its operator has just shut out: whoever has one of them could answer in the place of another, and would be believed.</summary>
    /// <returns>What kept them on it, and what to do; empty where nothing did.</returns>
    public static string Forget(string keyPath, IReadOnlyList<NodeId> shutOut)
    {
        try
        {
            var known = Of(keyPath);
            if (!shutOut.Any(known.Contains))
                return "";
            var learntAt = File.GetLastWriteTimeUtc(known.Path);
            known.Learn([], isWhole: false, shutOut);
            // Of the others it is as old as it was.
            File.SetLastWriteTimeUtc(known.Path, learntAt);
            return "";
        }
        catch (Failure unkept)
        {
            return $"{unkept.Message} Take their lines out of it: --host still trusts them.";
        }
    }

    /// <summary>Reads the file again.</summary>
    /// <exception cref="Failure">It can't be used; the message says what to do.</exception>
    public void Reload()
    {
        var names = new Dictionary<NodeId, string>();
        foreach (var line in _file.ReadLines("move it away, and name a node with --node-id once more"))
        {
            var words = line.Split(' ', 2);
            if (NodeId.TryParse(words[0], out var id))
                names[id] = words[^1];
        }
        _names = names;
    }

    public bool Contains(NodeId id) => _names.ContainsKey(id);

    public bool Contains(string id) => NodeId.TryParse(id, out var parsed) && Contains(parsed);

    /// <summary>
    /// Takes the word of a known node. It replaces the list, but for that of a node that sees less than half of it or does not know everybody: one that was
    /// just started or is cut off adds to it, for it is then that others are asked from a distance.
    /// </summary>
    /// <param name="members">Whom it sees.</param>
    /// <param name="isWhole">It knows everybody whom it sees, and has seen them for a while.</param>
    /// <param name="shutOut">Whom the operator shut out.</param>
    /// <exception cref="Failure">It can't be written.</exception>
    public void Learn(IReadOnlyCollection<(NodeId Id, string Name)> members, bool isWhole, IEnumerable<NodeId> shutOut)
    {
        Dictionary<NodeId, string> names = isWhole && 2 * members.Count >= _names.Count ? [] : new(_names);
        foreach (var (id, name) in members)
            names[id] = name;
        foreach (var id in shutOut)
            names.Remove(id);
        _names = names;
        _file.WriteLines(_names.Select(member => $"{member.Key} {member.Value}").Order(StringComparer.Ordinal));
    }
}
