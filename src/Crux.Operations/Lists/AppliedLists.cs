using Crux.Compose;
using Crux.Operations.Services;

namespace Crux.Operations.Lists;

/// <summary>Reads the applied lists.</summary>
public static class AppliedLists
{
    private const string Extension = ".khan";

    /// <summary>The list of this name or file, or all if it is empty.</summary>
    public static async Task<Outcome<FoundLists>> ShowAsync(
        Session session,
        string typed,
        CancellationToken cancellationToken
    )
    {
        var client = new PlacementClient(session);
        var name = await NameOfAsync(client, typed, cancellationToken);
        var lists = await client.GetListsAsync(name, cancellationToken);
        if (name.Length > 0 && lists.Count == 0)
            throw new Failure(ExitCode.No, $"There is no list '{name}'. 'crux lists' shows them.");
        foreach (var refused in lists.Where(it => it.Problem.Length > 0 && name.Length == 0))
            session.Warn(
                $"Nodes start no new instance of the list '{refused.Name}': {refused.Problem}. Apply it again with 'crux apply'."
            );
        return new FoundLists(
            new(
                lists.ConvertAll(it => new ListJson(
                    it.Name,
                    it.Revision,
                    it.Signer,
                    [.. it.Instances],
                    it.Problem,
                    it.Source
                ))
            ),
            IsNamed: name.Length > 0
        );
    }

    /// <summary>A list's name, also where the operator typed the path of its file.</summary>
    public static async Task<string> NameOfAsync(
        PlacementClient client,
        string typed,
        CancellationToken cancellationToken
    )
    {
        // The file shop.khan.khan makes a list whose name looks like the file of another.
        var isName =
            !HasExtension(typed)
            || (
                NameRules.Holds(typed)
                && await client.GetListsAsync(typed, cancellationToken) is [var list]
                && list.Name == typed
            );
        return isName ? typed : Path.GetFileNameWithoutExtension(typed);
    }

    /// <summary>The same, also for a Compose project.</summary>
    public static async Task<string> NameOfAsync(
        PlacementClient client,
        ListOrProject source,
        CancellationToken cancellationToken
    )
    {
        if (!source.NamesProject(client.Session.Caller, mustExist: true))
            return await NameOfAsync(client, source.Target!, cancellationToken);
        var project = ProjectList.Identify(client.Session, source.Read(client.Session.Caller));
        var name = Translation.ListNameOf(project);
        if (await client.GetListsAsync(name, cancellationToken) is [var list])
            ProjectIdentity.DemandOwner(project, ProjectRecord.Find(list.Source)?.Name);
        return name;
    }

    public static bool HasExtension(string name) => name.EndsWith(Extension, StringComparison.OrdinalIgnoreCase);
}
