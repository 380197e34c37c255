using Crux.Node.Security;

namespace Crux.Cli;

/// <summary>
/// The nodes that an operator's key may be shown to and whose answers count: a file beside the key, <c>NAME.operator.nodes</c>. A node comes
/// into it by <c>--node-id</c>, and then by the word of nodes that stand in it.
/// </summary>
internal sealed class KnownNodes
{
    /// <summary>The longest file: 10,000 nodes and more.</summary>
    public const int MaxBytes = 2 << 20;

    private readonly string _path;
    private readonly Dictionary<NodeId, string> _names = [];

    private KnownNodes(string path) => _path = path;

    public string Path => _path;

    /// <summary>Whether the list is so old that it should be read anew.</summary>
    public bool IsOld => !File.Exists(_path) || DateTime.UtcNow - File.GetLastWriteTimeUtc(_path) > TimeSpan.FromHours(1);

    /// <summary>The list that belongs to a key; empty where there is none yet.</summary>
    /// <exception cref="Failure">It can't be used; the message says what to do.</exception>
    public static KnownNodes Of(string keyPath)
    {
        var known = new KnownNodes(keyPath + ".nodes");
        if (!File.Exists(known._path))
            return known;
        try
        {
            // Whoever may change it says whom the operator talks to.
            if ((File.GetUnixFileMode(known._path) & (UnixFileMode.GroupWrite | UnixFileMode.OtherWrite)) != 0)
                throw new Failure(ExitCode.Refused, $"{known._path} can be changed by others than its owner. Run 'chmod 600 {known._path}'.");
            if (new FileInfo(known._path).Length > MaxBytes)
                throw new Failure(ExitCode.Refused, $"{known._path} is longer than {MaxBytes} bytes: move it away, and name a node with --node-id once more.");
            foreach (var line in File.ReadLines(known._path))
            {
                var words = line.Split(' ', 2);
                if (NodeId.TryParse(words[0], out var id))
                    known._names[id] = words[^1];
            }
            return known;
        }
        catch (Exception problem) when (problem is IOException or UnauthorizedAccessException)
        {
            throw new Failure(ExitCode.Refused, $"{known._path} can't be read: {problem.Message}");
        }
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
            var learntAt = File.GetLastWriteTimeUtc(known._path);
            known.Learn([], isWhole: false, shutOut);
            // Of the others it is as old as it was.
            File.SetLastWriteTimeUtc(known._path, learntAt);
            return "";
        }
        catch (Failure unkept)
        {
            return $"{unkept.Message} Take their lines out of it: over --host they are still believed.";
        }
    }

    public bool Contains(NodeId id) => _names.ContainsKey(id);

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
        if (isWhole && 2 * members.Count >= _names.Count)
            _names.Clear();
        foreach (var (id, name) in members)
            _names[id] = name;
        foreach (var id in shutOut)
            _names.Remove(id);
        var lines = _names.Select(member => $"{member.Key} {member.Value}\n").Order(StringComparer.Ordinal);
        try
        {
            DurableFile.Replace(_path, System.Text.Encoding.ASCII.GetBytes(string.Concat(lines)));
        }
        catch (Exception problem) when (problem is IOException or UnauthorizedAccessException)
        {
            throw new Failure(ExitCode.Refused, $"{_path} can't be written: {problem.Message}");
        }
    }
}
