using Crux.Documents;
using Crux.Intent;
using Crux.Intent.Lists;
using Crux.Khan;
using Crux.Operations.Services;
using Crux.Placement;
using Grpc.Core;

namespace Crux.Operations.Lists;

/// <summary>Gives the services of a resolved list the closed network defaults: see <see cref="Confinement"/>.</summary>
internal static class ConfinedServices
{
    /// <returns>The errors that the list has only with those defaults.</returns>
    public static async Task<IReadOnlyList<KhanError>> MarkAsync(
        PlacementClient client,
        ListBody body,
        KhanList list,
        CancellationToken cancellationToken
    )
    {
        var candidates = Confinement.Candidates(list, body.Horde).ToList();
        if (candidates.Count == 0)
            return [];
        var stored = await FindAsync(client, body.Name, cancellationToken);
        var applied =
            stored is not null && SignedDocument.TryRead(stored.Document.Memory, out var document)
                ? ListBody.Parser.ParseFrom(document.Body.Span)
                : null;
        Confinement.Mark(body, candidates, applied, stored?.Instances ?? []);
        return body.Horde.Length > 0 ? KhanList.Read(body.Source, body.Horde, body.Confined).Errors : [];
    }

    private static async Task<ListState?> FindAsync(
        PlacementClient client,
        string name,
        CancellationToken cancellationToken
    )
    {
        try
        {
            return (await client.GetListsAsync(name, cancellationToken)).FirstOrDefault();
        }
        catch (RpcException denied) when (denied.StatusCode == StatusCode.PermissionDenied)
        {
            // The apply is refused too, and names the role that it needs.
            return null;
        }
    }
}
