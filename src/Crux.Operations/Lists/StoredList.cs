using Crux.Documents;
using Crux.Intent;
using Crux.Operations.Services;
using Grpc.Core;

namespace Crux.Operations.Lists;

/// <summary>The applied list that another would replace. Its signature is not checked, so nothing of it may be signed again.</summary>
/// <param name="Running">The instance names that it runs, which an update may have changed.</param>
internal sealed record StoredList(ListBody Body, IReadOnlyList<string> Running)
{
    /// <summary>Null if there is none of that name.</summary>
    public static async Task<StoredList?> FindAsync(
        PlacementClient client,
        string name,
        CancellationToken cancellationToken
    )
    {
        try
        {
            var stored = (await client.GetListsAsync(name, cancellationToken)).FirstOrDefault();
            return stored is not null && SignedDocument.TryRead(stored.Document.Memory, out var document)
                ? new(ListBody.Parser.ParseFrom(document.Body.Span), stored.Instances)
                : null;
        }
        catch (RpcException denied) when (denied.StatusCode == StatusCode.PermissionDenied)
        {
            // The apply is refused too, and names the role that it needs.
            return null;
        }
    }
}
