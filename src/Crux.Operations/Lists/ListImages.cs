using Crux.Intent;
using Crux.Intent.Lists;
using Crux.Khan.Model;
using Crux.Operations.Files;
using Crux.Operations.Services;

namespace Crux.Operations.Lists;

/// <summary>Resolves the <c>image</c> lines of one list, and puts into pastiche what the flock does not have yet.</summary>
/// <param name="keyPath">Null for a preview, which fetches no layer from a registry and sends none.</param>
internal sealed class ListImages(PlacementClient client, ListFile file, string? keyPath, ListOverrides overrides)
{
    private readonly RegistryImages _registries = new(client, file, keyPath, overrides);
    private readonly Dictionary<WantedImage, ResolvedImage> _resolved = [];

    /// <param name="services">Each has an <c>image</c> line with a name.</param>
    public async Task AddAsync(IReadOnlyList<Service> services, ListBody body, CancellationToken cancellationToken)
    {
        var named = services.Select(service => WantedImage.Of(service)!).Where(it => !it.IsPath).Distinct().ToList();
        if (named.Count > 0)
            await _registries.LookUpAsync(named, cancellationToken);
        foreach (var service in services)
        {
            var wanted = WantedImage.Of(service)!;
            if (!_resolved.TryGetValue(wanted, out var image))
                image = _resolved[wanted] = await ResolveAsync(service, wanted, cancellationToken);
            var instance = AppliedBody.InstanceOf(service);
            body.Artifacts.Add(new ListArtifact(image.Artifact) { Instance = instance });
            if (image.HasOrigin && wanted.Reference is { HasDigest: false })
                body.Origins.Add(new TagOrigin { Instance = instance, Digest = image.Digest ?? "" });
        }
    }

    private async Task<ResolvedImage> ResolveAsync(
        Service service,
        WantedImage wanted,
        CancellationToken cancellationToken
    )
    {
        try
        {
            return wanted.IsPath
                ? new(await ReadAsync(wanted, cancellationToken), Digest: null)
                : await _registries.ResolveAsync(wanted, cancellationToken);
        }
        catch (Exception problem) when (LocalImage.IsFault(problem))
        {
            var advice =
                problem is RegistryUnavailableException
                    ? "Check the registry's address, or try again later. 'skopeo login' or a mirror in registries.conf may lift a limit."
                    : "Check the 'image' line. For a private registry, run 'skopeo login' first.";
            var error = ListSurroundings.ErrorAt(
                service,
                $"The image {wanted.Name} can't be used. {problem.Message}",
                advice
            );
            file.Demand(client.Session, [error]);
            throw;
        }
    }

    private async Task<ListArtifact> ReadAsync(WantedImage wanted, CancellationToken cancellationToken)
    {
        var path = file.Archives?.GetValueOrDefault(wanted.Name)
            ?? Path.Combine(Path.GetDirectoryName(file.Path) ?? "", wanted.Name);
        if (!client.Session.Caller.MayRead(path))
        {
            return AppliedBody.FindImage(file.Applied ?? new(), wanted.Name)
                ?? throw new InvalidDataException(
                    "The API reads no file of its own machine. Name an image in a registry, or publish the archive."
                );
        }
        using var progress = client.Session.StartProgress();
        using var image = new LocalImage();
        await image.LoadAsync(path, wanted.Arch, progress, cancellationToken);
        if (keyPath is not null)
            await image.SendAsync(client.Session, client.Node, progress, cancellationToken);
        return ListFormat.ArtifactOf(image.Record);
    }
}
