using Crux.Contracts.Info;
using Crux.Node.Systems;
using Crux.Store;
using Google.Protobuf;
using Grpc.Core;

namespace Crux.Ingress.Tables;

/// <summary>Keeps this node's <see cref="ServingNode"/> in group info, and removes those of forgotten nodes.</summary>
internal sealed class NodeRecorder(NodeContext node, IGroupInfo info)
{
    private static readonly TimeSpan LookPeriod = TimeSpan.FromSeconds(1);

    private readonly string _self = node.Facts.Id.ToString();

    /// <param name="look">What the node knows now.</param>
    public async Task RunAsync(
        Func<(IngressIntent? Intent, IngressTable? Table)> look,
        CancellationToken cancellationToken
    )
    {
        for (; ; await Task.Delay(LookPeriod, node.Clock.Time, cancellationToken))
        {
            if (look() is not ({ } intent, { } table) || TableRules.IsOfOtherStore(intent.Catalog.Intent, table))
                continue;
            var own = new ServingNode
            {
                Version = IngressKeys.Version,
                Address = $"{node.Facts.Address.ToIPAddress()}",
                HttpPort = table.Settings.HttpPort,
                HttpsPort = table.Settings.HttpsPort,
            };
            if (!own.Equals(intent.Records.Nodes.GetValueOrDefault(_self)))
                await TryWriteAsync(_self, own, cancellationToken);
            else if (intent.Records.Nodes.Keys.FirstOrDefault(id => IsForgotten(id, intent)) is { } forgotten)
                await TryWriteAsync(forgotten, null, cancellationToken);
        }
    }

    /// <summary>For a node that has left the set of the ingress.</summary>
    public Task RemoveAsync(CancellationToken cancellationToken) => TryWriteAsync(_self, null, cancellationToken);

    private bool IsForgotten(string text, IngressIntent intent) =>
        NodeId.TryParse(text, out var id)
        && !intent.Catalog.Intent.Nodes.ContainsKey(id)
        && node.View.Current.Find(id) is null;

    private async Task TryWriteAsync(string id, ServingNode? record, CancellationToken cancellationToken)
    {
        try
        {
            InfoWrite write = new(IngressKeys.Nodes + id, record?.ToByteArray());
            await info.CommitAsync(new([], [write]), cancellationToken);
        }
        catch (RpcException)
        {
            // Group info is away, which 'crux status' says.
        }
    }
}
