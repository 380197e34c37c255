using Crux.Operations.S3;
using Crux.Operations.Services;
using Crux.Pastiche.S3;
using Crux.Pastiche.S3.Keys;

namespace Crux.Operations.Backups;

/// <summary>Gives the S3 keys of a restored site to its new endpoints.</summary>
internal static class SiteS3Keys
{
    // Each key is encrypted for the endpoints that had it, and those are gone.
    public static async Task ShareAsync(BackupClient client)
    {
        using var root = OperatorOrders.Read(client.Session.KeyPath);
        await client.GetFlockIdAsync();
        var keys = await new S3Desk.S3DeskClient(client.Node.Invoker).ListKeysAsync(
            new(),
            client.Node.WithinElection(client.Cancellation)
        );
        foreach (var signed in keys.Keys)
        {
            if (!KeyFormat.TryRead(signed.Document.Memory, out _, out var key))
                continue;
            try
            {
                string[] nodes = S3KeyJson.Of(key).Publishes.Count > 0 ? [.. key.ForEndpoints.Keys] : [];
                await new KeyIssuer(client.Node, root, client.Cancellation).ShareAsync(key.Name, nodes);
            }
            catch (Failure problem)
            {
                client.Session.Warn(
                    $"No endpoint accepts the S3 key {key.Name} until 'crux s3 key share {key.Name}'. {problem.Message}"
                );
            }
        }
    }
}
