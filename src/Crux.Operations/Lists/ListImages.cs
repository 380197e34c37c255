using System.Collections.Concurrent;
using Crux.Documents;
using Crux.Intent;
using Crux.Intent.Lists;
using Crux.Intent.Snapshots;
using Crux.Khan;
using Crux.Khan.Model;
using Crux.Machines.Flock.Authority;
using Crux.Operations.Files;
using Crux.Operations.Services;
using Crux.Placement;

namespace Crux.Operations.Lists;

/// <summary>Resolves the <c>image</c> lines of one list, and puts into pastiche what the applied list does not have yet.</summary>
/// <param name="keyPath">Null for a preview, which fetches no layer from a registry and sends none.</param>
internal sealed class ListImages(PlacementClient client, ListFile file, string? keyPath, ListOverrides overrides)
{
    private readonly Dictionary<(string Image, string? Arch), ListArtifact> _resolved = [];
    private readonly ConcurrentDictionary<(string Image, string? Arch), Task<byte[]>> _configs = [];
    private List<ListArtifact>? _applied;
    private ListState? _appliedList;

    /// <summary>Asks the registries about several tags at once. <see cref="ResolveAsync"/> reports what fails.</summary>
    public async Task LookUpAsync(IEnumerable<Service> services, CancellationToken cancellationToken)
    {
        const int MaxAtOnce = 8;
        var tags = services
            .Select(KeyOf)
            .Distinct()
            .Where(key => key.Image[0] is not ('.' or '/') && !key.Image.Contains('@', StringComparison.Ordinal));
        var options = new ParallelOptions { MaxDegreeOfParallelism = MaxAtOnce, CancellationToken = cancellationToken };
        await Parallel.ForEachAsync(tags, options, async (key, stop) =>
        {
            using var silent = new NoProgress();
            Task lookup = _configs[key] = new Skopeo(Skopeo.Scheme + key.Image, key.Arch, silent).ReadConfigAsync(stop);
            await lookup.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        });
    }

    public async Task<ListArtifact> ResolveAsync(Service service, CancellationToken cancellationToken)
    {
        _applied ??= await ReadAppliedAsync(cancellationToken);
        var key = KeyOf(service);
        try
        {
            if (!_resolved.ContainsKey(key))
                _resolved[key] = await FindKeptAsync(key, cancellationToken)
                    ?? await FetchAsync(key.Image, key.Arch, cancellationToken);
        }
        catch (Exception problem) when (LocalImage.IsFault(problem))
        {
            file.Demand(
                client.Session,
                [
                    ListSurroundings.ErrorAt(
                        service,
                        $"The image {key.Image} can't be used. {problem.Message}",
                        "Check the 'image' line. For a private registry, run 'skopeo login' first."
                    ),
                ]
            );
        }
        return new ListArtifact(_resolved[key]) { Instance = InstanceOf(service) };
    }

    private static string InstanceOf(Service service) => service.Instance?.ToString() ?? $"{service.Name}_0";

    private static (string Image, string? Arch) KeyOf(Service service) =>
        (
            service.Program.Image!,
            service
                .Where.OfType<NodeSet.Comparison>()
                .FirstOrDefault(it => it is { Key: "arch", Operator: "==", ManifestKey: null })
                ?.Values[0]
        );

    // A tag that has moved must not upgrade a database in an apply that was meant for another service.
    // Other services of the same tag keep it too, so that a worker and its application stay one version.
    private async Task<ListArtifact?> FindKeptAsync(
        (string Image, string? Arch) key,
        CancellationToken cancellationToken
    )
    {
        if (_appliedList is null || !_configs.TryGetValue(key, out var lookup) || overrides.Pull)
            return null;
        var names = file
            .List.Services.Where(it => it.Program.Image is { Length: > 0 } && KeyOf(it) == key)
            .Select(it => it.Name)
            .ToHashSet();
        var holder = KhanList
            .Read(_appliedList.Source)
            .Services.FirstOrDefault(it => names.Contains(it.Name) && HasData(it) && KeyOf(it) == key);
        if (holder is null || !lookup.IsCompletedSuccessfully)
            return null;
        var newest = LocalImage.Describe(await lookup, key.Arch).Record.Checksum;
        if (_applied!.Find(it => it.Instance == InstanceOf(holder)) is not { } held || held.Checksum == newest)
            return null;

        var advice = $"To upgrade it, add {Objection.Pull}.";
        try
        {
            // This key is about to sign what the node says is applied.
            await AppliedBody.ReadAsync(client, _appliedList, keyPath, cancellationToken);
        }
        catch (Failure problem) when (_appliedList.Problem.Length > 0)
        {
            throw new Failure(
                problem.ExitCode,
                $"{key.Image} has a newer image, and the one of {holder.Name} can't be kept, because "
                    + $"{_appliedList.Problem}; nothing was changed. Name the version that should run. {advice}"
            );
        }
        client.Session.Warn(
            $"{key.Image} has a newer image. {holder.Name} has storage, so it keeps the one that it runs. {advice}"
        );
        return held;

        static bool HasData(Service service) =>
            service.Program.Image is { Length: > 0 }
            && (service.Program.AllVolumes.Any() || service.Program.Container.Mounts.Any(mount => !mount.IsReadOnly));
    }

    private async Task<ListArtifact> FetchAsync(string name, string? arch, CancellationToken cancellationToken)
    {
        using var progress = client.Session.StartProgress();
        var source = file.Archives?.GetValueOrDefault(name)
            ?? (
                name[0] is '.' or '/'
                    ? Path.Combine(Path.GetDirectoryName(file.Path) ?? "", name)
                    : Skopeo.Scheme + name
            );
        if (LocalImage.IsReference(source))
        {
            var config = await _configs.GetOrAdd((name, arch), _ =>
                new Skopeo(source, arch, progress).ReadConfigAsync(cancellationToken)
            );
            var artifact = ListFormat.ArtifactOf(LocalImage.Describe(config, arch).Record);
            // These need no proof: launchers verify each layer against the configuration.
            artifact.Layers.AddRange(_applied!.Find(it => it.Checksum == artifact.Checksum)?.Layers ?? []);
            if (keyPath is null || artifact.Layers.Count > 0)
                return artifact;
        }
        else if (!client.Session.Caller.MayRead(source))
        {
            return AppliedBody.FindImage(file.Applied ?? new(), name)
                ?? throw new InvalidDataException(
                    "The API reads no file of its own machine. Name an image in a registry, or publish the archive."
                );
        }
        using var image = new LocalImage();
        await image.LoadAsync(source, arch, progress, cancellationToken);
        if (keyPath is not null)
            await image.SendAsync(client.Session, client.Node, progress, cancellationToken);
        return ListFormat.ArtifactOf(image.Record);
    }

    // A digest that this key has resolved before needs no registry at all.
    private async Task<List<ListArtifact>> ReadAppliedAsync(CancellationToken cancellationToken)
    {
        if (
            await client.GetListsAsync(file.Name, cancellationToken) is not [var list]
            || !SignedDocument.TryRead(list.Document.Memory, out var document)
        )
            return [];
        _appliedList = list;
        var (body, flock) = (
            ListBody.Parser.ParseFrom(document.Body.Span),
            (await client.Node.GetAuthorityAsync(cancellationToken)).Reply
        );
        using var key = keyPath is null ? null : OperatorOrders.Read(keyPath);
        if (
            key is null
            || (
                document.SignerKey.Span.SequenceEqual(key.PublicKey)
                && document.FindProblem(ListFormat.Kind, $"{flock.Bloc}/{flock.Flock}", _ => OperatorRole.Operate)
                    is null
            )
        )
        {
            var pinned = KhanList
                .Read(body.Source)
                .Services.Where(service =>
                    service.Program.Image is [not ('.' or '/'), ..] image
                    && image.Contains('@', StringComparison.Ordinal)
                );
            foreach (
                var (service, artifact) in pinned.Join(
                    body.Artifacts,
                    InstanceOf,
                    artifact => artifact.Instance,
                    ValueTuple.Create
                )
            )
                _resolved[KeyOf(service)] = artifact;
        }
        return [.. body.Artifacts];
    }
}
