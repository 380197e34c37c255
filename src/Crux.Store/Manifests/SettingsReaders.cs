using System.Collections.Concurrent;
using Crux.Node.Systems;
using Crux.Store.Wire;

namespace Crux.Store.Manifests;

/// <summary>The local processes that follow a manifest, and the questions of <c>crux manifest explain</c> to them and to other nodes.</summary>
internal sealed class SettingsReaders(NodeContext node, ManifestPeers peers)
{
    /// <summary>Further nodes are counted as unheard. A node keeps 64 channels.</summary>
    private const int MaxNodes = 40;

    private readonly ConcurrentDictionary<SettingsReader, bool> _readers = new();

    public void Add(SettingsReader reader) => _readers[reader] = true;

    public void Remove(SettingsReader reader) => _readers.TryRemove(reader, out _);

    public async Task<LayerReply> AskHereAsync(LayerRequest request, CancellationToken cancellationToken) =>
        new()
        {
            Processes =
            {
                await Task.WhenAll(
                    _readers
                        .Keys.Where(it => it.App == request.App)
                        .Select(it => it.AskAsync(node.Facts.Name, request.Key, node.Clock, cancellationToken))
                ),
            },
        };

    public async Task<LayerReply> AskFlockAsync(LayerRequest request, CancellationToken cancellationToken)
    {
        var view = node.View.Current;
        var first = request.Nodes.Where(id => id.Length == NodeId.SizeBytes).Select(id => NodeId.Read(id.Span));
        var replies = await Task.WhenAll(
            first
                .Prepend(view.Self)
                .Union(view.Members.Select(member => member.Id))
                .Take(MaxNodes)
                .Select(async id =>
                    id == view.Self
                        ? await AskHereAsync(request, cancellationToken)
                        : await peers.TryCallAsync(
                            id,
                            (client, call) => client.ExplainAsync(request, call),
                            cancellationToken
                        )
                )
        );
        return new LayerReply
        {
            Processes = { replies.SelectMany(reply => reply?.Processes ?? []) },
            UnheardNodes = view.Size - replies.Count(reply => reply is not null),
        };
    }
}
