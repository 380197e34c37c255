using System.Text;
using Crux.Node.Systems;
using Crux.Placement.Lists;
using Crux.Store;

namespace Crux.Placement.Operations;

/// <summary>Checks what an operator asks for, and writes it to group info. It needs the keepers, and no proctor.</summary>
internal sealed class IntentWriter(NodeContext node)
{
    /// <summary>How often a change is tried again when another operator changed a list at the same time.</summary>
    private const int MaxAttempts = 8;

    /// <summary>Restart marks of removed services that one change deletes; the next change deletes the rest.</summary>
    private const int MaxCleanups = 32;

    private readonly IGroupInfo _store = node.Get<IGroupInfo>();

    public async Task<Intent> ReadAsync(CancellationToken cancellationToken) => Intent.Of(await _store.ListAsync(IntentKeys.Prefix, cancellationToken));

    public string? FindProblem(AppliedList list) => list.FindProblem(node.Facts.FlockId, node.Operators.RoleOf);

    public Task<IntentReply> ApplyAsync(byte[] document, CancellationToken cancellationToken)
    {
        var list = AppliedList.Read(document);
        if (FindProblem(list) is { } problem)
            throw PlacementFault.Refused($"The list is refused: {problem}. See 'crux operator list' for who may apply lists.");
        return ChangeListAsync(list.Name, list, cancellationToken);
    }

    public Task<IntentReply> DeleteAsync(string name, CancellationToken cancellationToken) => ChangeListAsync(name, null, cancellationToken);

    public async Task<IntentReply> RestartAsync(string name, CancellationToken cancellationToken)
    {
        var service = (await ReadAsync(cancellationToken)).Services.FirstOrDefault(it => it.Name == name || it.Instance == name)
            ?? throw PlacementFault.Refused($"No list runs '{name}'. 'crux lists' shows what the lists run.");
        return await WriteAsync(IntentKeys.Restarts + service.Name, [], cancellationToken);
    }

    public async Task<IntentReply> DrainAsync(DrainRequest request, CancellationToken cancellationToken)
    {
        if (request.NodeId.Length != NodeId.SizeBytes)
            throw PlacementFault.Refused("The request names no node.");
        var id = NodeId.Read(request.NodeId.Span);
        return (await ReadAsync(cancellationToken)).Drains.ContainsKey(id) == request.Undo
            ? await WriteAsync(IntentKeys.Drains + id, request.Undo ? null : Encoding.UTF8.GetBytes(node.View.Current.Find(id)?.Name ?? request.NodeName), cancellationToken)
            : new IntentReply();
    }

    public Task<IntentReply> RebalanceAsync(CancellationToken cancellationToken) => WriteAsync(IntentKeys.Rebalance, [], cancellationToken);

    private async Task<IntentReply> WriteAsync(string key, byte[]? value, CancellationToken cancellationToken) =>
        new() { Changed = true, Revision = (await _store.CommitAsync(new([], [new(key, value)]), cancellationToken)).Revision };

    private async Task<IntentReply> ChangeListAsync(string name, AppliedList? list, CancellationToken cancellationToken)
    {
        for (var attempt = 0; attempt < MaxAttempts; attempt++)
        {
            var listing = await _store.ListAsync(IntentKeys.Prefix, cancellationToken);
            var before = Intent.Of(listing);
            var old = before.Lists.GetValueOrDefault(name);
            if (list is null && old is null)
                throw PlacementFault.Refused($"There is no list '{name}'. 'crux lists' shows them.");
            if (list is not null && before.FindConflict(list) is { } conflict)
                throw PlacementFault.Refused(conflict);
            var after = list is null ? before with { Lists = before.Lists.Remove(name) } : before.With(list);
            if (old is not null && old.Body.Equals(list?.Body) && FindProblem(old) is null)
                return new IntentReply { Revision = old.Revision, Warnings = { after.FindDanglingNames() } };

            var unchanged = new InfoCondition(IntentKeys.ListsLock, listing.Entries.FirstOrDefault(entry => entry.Key == IntentKeys.ListsLock)?.Revision ?? 0);
            var removed = before.Restarts.Keys.Except(after.Services.Select(service => service.Name)).Select(service => new InfoWrite(IntentKeys.Restarts + service, null));
            var outcome = await _store.CommitAsync(new([unchanged], [new(IntentKeys.Lists + name, list?.Raw.ToArray()), new(IntentKeys.ListsLock, []), .. removed.Take(MaxCleanups)]), cancellationToken);
            if (outcome.Succeeded)
                return new IntentReply { Changed = true, Revision = outcome.Revision, Warnings = { after.FindDanglingNames() } };
        }
        throw PlacementFault.Refused("Other lists kept changing, so this one was not written. Try again.");
    }
}
