using Crux.Operations.Lists;
using Crux.Operations.Services;
using Crux.Placement;
using Grpc.Core;

namespace Crux.Operations.History;

/// <summary>Reads the revisions of a list.</summary>
public static class ListHistories
{
    public static async Task<Outcome<HistoryJson>> ShowAsync(
        Session session,
        HistoryRequest request,
        CancellationToken cancellationToken
    )
    {
        var (list, revisions) = await ReadAsync(new PlacementClient(session), request.List, cancellationToken);
        var shown = request.Number is { } number ? [Find(list.Name, revisions, number)] : revisions;
        return new HistoryJson(list.Name, shown.ConvertAll(revision => Describe(revisions, revision)));
    }

    /// <summary>The applied list, and its revisions with the oldest first.</summary>
    /// <param name="typed">The name of the list, or the path of its file or its Compose file.</param>
    internal static async Task<(ListState List, List<Revision> Revisions)> ReadAsync(
        PlacementClient client,
        string typed,
        CancellationToken cancellationToken
    )
    {
        await client.Node.DemandUpgradedFlockAsync(cancellationToken);
        var name = await AppliedLists.NameOfAsync(
            client,
            new ListOrProject(typed, [], null, [], [], []),
            cancellationToken
        );
        // Before the revisions, so that a change between the two fails a rollback.
        if (await client.GetListsAsync(name, cancellationToken) is not [var list])
            throw new Failure(ExitCode.No, $"There is no list '{name}'. 'crux lists' shows them.");
        using var call = client.Calls.GetHistory(new() { Name = name }, client.Options(cancellationToken));
        var states = await call.ResponseStream.ReadAllAsync(cancellationToken).ToListAsync(cancellationToken);
        return (list, states.ConvertAll(state => new Revision(state)));
    }

    internal static Revision Find(string list, List<Revision> revisions, long number) =>
        revisions.Find(revision => revision.Entry.Number == number)
        ?? throw new Failure(
            ExitCode.No,
            $"The list '{list}' has no revision {number}. It keeps {string.Join(", ", revisions.Select(it => it.Entry.Number))}; see 'crux history {list}'."
        );

    private static RevisionJson Describe(List<Revision> revisions, Revision revision)
    {
        var entry = revision.Entry;
        var earlier = revisions.ElementAtOrDefault(revisions.IndexOf(revision) - 1);
        var isComparable =
            revision.List is not null && (earlier is null ? entry.Number == 1 : earlier.List is not null);
        return new(
            entry.Number,
            entry.UnixMs == 0 ? null : Words.At(entry.UnixMs),
            entry.Signer,
            entry.Cause,
            entry.RollbackTo == 0 ? null : entry.RollbackTo,
            Current: revision == revisions[^1],
            entry.Failed,
            revision.ListImages(),
            isComparable ? revision.ListChangesSince(earlier) : [],
            isComparable ? revision.ListSettingsSince(earlier) : []
        );
    }
}
