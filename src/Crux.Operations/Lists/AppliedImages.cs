using Crux.Documents;
using Crux.Intent;
using Crux.Intent.Lists;
using Crux.Machines.Flock.Authority;
using Crux.Operations.Services;
using Crux.Placement;

namespace Crux.Operations.Lists;

/// <summary>Reads from the applied lists which images the flock holds.</summary>
/// <param name="name">Of the list that is being replaced.</param>
/// <param name="keyPath">The key that will sign them again; null for a preview, which checks no signature.</param>
internal sealed class AppliedImages(PlacementClient client, string name, string? keyPath)
{
    /// <summary>Only so many other lists are read, the newest first. An image that only an older one has is pulled again.</summary>
    private const int MaxOthers = 200;

    private const int MaxAtOnce = 16;

    private readonly List<HeldImage> _held = [];

    /// <summary>The list that is being replaced; null if it is new.</summary>
    public ListState? List { get; private set; }

    /// <summary>What the node says is in that list. Its signature is not checked.</summary>
    public ListBody Claimed { get; private set; } = new();

    /// <summary>Those of the lists that have been read and have a valid signature.</summary>
    public IReadOnlyList<HeldImage> Held => _held;

    /// <summary>Whether the digest of each image in that list is known, so that another digest means another image.</summary>
    public bool KnowsAllOrigins { get; private set; } = true;

    public async Task ReadOwnAsync(CancellationToken cancellationToken)
    {
        if (
            await client.GetListsAsync(name, cancellationToken) is not [var list]
            || !SignedDocument.TryRead(list.Document.Memory, out var document)
        )
            return;
        List = list;
        Claimed = ListBody.Parser.ParseFrom(document.Body.Span);
        await AddAsync(list, cancellationToken);
        KnowsAllOrigins = _held.Count > 0 && _held.TrueForAll(it => it.Image.Digest is not null);
    }

    public async Task ReadOthersAsync(CancellationToken cancellationToken)
    {
        var all = await client.GetListsAsync("", cancellationToken);
        var newest = all.Where(it => it.Name != name).OrderByDescending(it => it.Revision).Take(MaxOthers);
        // The node sends the document only of a list that is asked for by name.
        foreach (var batch in newest.Chunk(MaxAtOnce))
        {
            var found = await Task.WhenAll(batch.Select(it => client.GetListsAsync(it.Name, cancellationToken)));
            foreach (var list in found.SelectMany(lists => lists))
                await AddAsync(list, cancellationToken);
        }
    }

    private async Task AddAsync(ListState list, CancellationToken cancellationToken)
    {
        if (!SignedDocument.TryRead(list.Document.Memory, out var document))
            return;
        var body = ListBody.Parser.ParseFrom(document.Body.Span);
        // A horde's operator must not decide what a digest means outside that horde.
        if (body.Horde != client.Node.Horde || body.Name != list.Name)
            return;
        var images = HeldImage.AllOf(body, isOwn: list.Name == name).ToList();
        if (images.Count > 0 && await IsSignedAsync(list, document, cancellationToken))
            _held.AddRange(images);
    }

    // Otherwise a node could make up which image a digest names, and have this key sign that.
    private async Task<bool> IsSignedAsync(ListState list, SignedDocument document, CancellationToken cancellationToken)
    {
        if (keyPath is null)
            return true;
        using var key = OperatorOrders.Read(keyPath);
        if (document.SignerKey.Span.SequenceEqual(key.PublicKey))
        {
            var flock = (await client.Node.GetAuthorityAsync(cancellationToken)).Reply;
            return document.FindProblem(ListFormat.Kind, $"{flock.Bloc}/{flock.Flock}", _ => OperatorRole.Operate)
                is null;
        }
        try
        {
            await AppliedBody.ReadAsync(client, list, keyPath, cancellationToken);
            return true;
        }
        catch (Failure problem)
        {
            // The command goes on, so the usual start of a doubt would be wrong.
            var reason = problem.Message.Replace("Nothing was signed: ", "", StringComparison.Ordinal);
            if (list.Name == name)
                client.Session.Warn(
                    $"Each image costs a pull, because this key can't rely on the applied list: {reason}"
                );
            return false;
        }
    }
}
