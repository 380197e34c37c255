using Crux.Machines.Flock.Authority;
using Crux.Machines.Flock.Events;
using Crux.Protos;
using Google.Protobuf;

namespace Crux.Operations;

/// <summary>Which node an operator means: by name, address or id.</summary>
public static class NodeNames
{
    public const string InWords = "a name, an address or an id, as 'crux members' and 'crux node list' show them";

    /// <summary>The ids behind the words: of members, of nodes that wait, and of those that are shut out.</summary>
    /// <exception cref="Failure">A word fits no node, or several.</exception>
    /// <remarks>For commands that take trust away or give keys: there a new node must not be taken for the one whose name it has.</remarks>
    public static Task<IReadOnlyList<NodeId>> FindAsync(NodeConnection node, IReadOnlyList<string> words, CancellationToken cancellationToken) =>
        FindAsync(node, words, prefersLive: false, cancellationToken);

    /// <summary>The same, but a node that is alive or waits takes the place of one that is unreachable or shut out.</summary>
    /// <exception cref="Failure">A word fits no node, or several.</exception>
    public static Task<IReadOnlyList<NodeId>> FindLiveAsync(NodeConnection node, IReadOnlyList<string> words, CancellationToken cancellationToken) =>
        FindAsync(node, words, prefersLive: true, cancellationToken);

    /// <summary>For a name that is passed on as it is. It does not make a large flock's node fetch all names.</summary>
    /// <exception cref="Failure">Several live nodes have one of the names.</exception>
    public static async Task DemandUnambiguousAsync(NodeConnection node, IReadOnlyCollection<string> names, CancellationToken cancellationToken)
    {
        if (names.All(name => name.Length == 0))
            return;
        try
        {
            var status = await node.Operator.GetStatusAsync(new GetStatusRequest(), node.Within(cancellationToken));
            if (names.FirstOrDefault(status.AmbiguousNames.ContainsKey) is { } name)
                throw new Failure(ExitCode.Refused, status.AmbiguousNames[name]);
        }
        catch (Grpc.Core.RpcException)
        {
            // The command's own call reports what is wrong.
        }
    }

    private static async Task<IReadOnlyList<NodeId>> FindAsync(NodeConnection node, IReadOnlyList<string> words, bool prefersLive, CancellationToken cancellationToken)
    {
        if (words.Count == 0)
            return [];
        if (words.Count > OrderNodes.MaxNodes)
            throw new Failure(ExitCode.Usage, $"One order names at most {OrderNodes.MaxNodes} nodes: split them over several commands.");
        var (known, unnamed, live) = await AllAsync(node, cancellationToken);
        return [.. words.Select(word =>
        {
            // Of a node that is shut out and was not heard since a restart, name and address are empty too.
            if (word.Length == 0)
                throw new Failure(ExitCode.Usage, $"One of the node names is empty: is a variable not set? Give {InWords}.");
            // An id is taken as it is: the node may be of those that nobody here has seen for long.
            if (NodeId.TryParse(word, out var id))
                return NamedAfter(id, known) is { } other
                    ? throw new Failure(ExitCode.Refused, $"'{word}' is the id of one node and the name of another: give the second by its own id, {Words.Hex(other)}, and the first by its name or address.")
                    : id;
            // Which of two members keeps their name is chance.
            var fitting = known.Where(it => it.Name == word || it.Name == NameTaken.Suffixed(word, NodeId.Read(it.NodeId.Span)) || IsAt(it.Address, word)).Select(it => it.NodeId).Distinct().ToList();
            if (prefersLive && fitting.Exists(live.Contains))
                fitting.RemoveAll(it => !live.Contains(it));
            return fitting switch
            {
                [var one] => NodeId.Read(one.Span),
                [] when unnamed > 0 => throw new Failure(ExitCode.Refused, $"This node has yet to fetch the names of {unnamed} members, and '{word}' matches no known name: give its id, or ask the leader, which has them all."),
                [] => throw new Failure(ExitCode.Refused, $"No node is called '{word}': give {InWords}."),
                _ => throw new Failure(ExitCode.Refused, $"'{word}' is ambiguous, because it fits {fitting.Count} nodes: give an id, {string.Join(" or ", fitting.Select(Words.Hex))}."),
            };
        })];
    }

    /// <summary>The words with the ids that were signed for them: which those are, only the node has said.</summary>
    public static string WithIds(IEnumerable<string> words, IEnumerable<NodeId> ids) =>
        string.Join(", ", words.Zip(ids, (word, id) => NodeId.TryParse(word, out _) ? word : $"{word} ({id})"));

    /// <summary>The names that the node which is asked knows: of members, of nodes that wait, and of those that are shut out.</summary>
    public static async Task<Dictionary<NodeId, string>> KnownAsync(NodeConnection node, CancellationToken cancellationToken)
    {
        var names = new Dictionary<NodeId, string>();
        foreach (var (id, name, _) in (await AllAsync(node, cancellationToken)).Known)
        {
            if (name.Length > 0)
                names.TryAdd(NodeId.Read(id.Span), name);
        }
        return names;
    }

    // A node chooses its name, and could have the orders that are meant for it given to somebody else.
    private static ByteString? NamedAfter(NodeId id, IEnumerable<(ByteString NodeId, string Name, string Address)> known) =>
        known.Where(it => string.Equals(it.Name, id.ToString(), StringComparison.OrdinalIgnoreCase) && NodeId.Read(it.NodeId.Span) != id).Select(it => it.NodeId).FirstOrDefault();

    // With its port or without.
    private static bool IsAt(string address, string word) => NetAddress.TryParse(address, out var its) && NetAddress.TryParse(word, out var meant) && (its == meant || its.WithPort(0) == meant);

    private static async Task<(List<(ByteString NodeId, string Name, string Address)> Known, uint Unnamed, HashSet<ByteString> Live)> AllAsync(
        NodeConnection node, CancellationToken cancellationToken)
    {
        var members = await node.Operator.ListMembersAsync(new ListMembersRequest(), node.Within(cancellationToken));
        var keys = await node.Operator.GetKeysAsync(new GetKeysRequest(), node.Within(cancellationToken));
        HashSet<ByteString> live = [.. members.Members.Where(it => !it.Unreachable).Select(it => it.NodeId), .. keys.Pending.Select(it => it.NodeId)];
        return ([.. members.Members.Select(it => (it.NodeId, it.Name, it.Address)).Concat(keys.Pending.Select(it => (it.NodeId, it.Name, it.Address)))
            .Concat(keys.ShutOut.Select(it => (it.NodeId, it.Name, it.Address)))], members.Unnamed, live);
    }
}
