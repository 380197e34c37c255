using System.Collections.Concurrent;
using System.Runtime.InteropServices;
using Crux.Intent.Lists;
using Crux.Intent.Snapshots;
using Crux.Operations.Files;
using Crux.Operations.Registries;
using Crux.Operations.Services;

namespace Crux.Operations.Lists;

/// <summary>Resolves the images that a list names in registries. It pulls only what the flock does not hold.</summary>
/// <param name="keyPath">Null for a preview, which fetches no layer and sends none.</param>
internal sealed class RegistryImages(PlacementClient client, ListFile file, string? keyPath, ListOverrides overrides)
{
    /// <summary>Further tags and configurations wait for their turn.</summary>
    private const int MaxTagsAtOnce = 32,
        MaxSkopeosAtOnce = 8;

    private readonly AppliedImages _applied = new(client, file.Name, keyPath);
    private readonly ConcurrentDictionary<WantedImage, TagAnswer> _answers = [];
    private readonly ConcurrentDictionary<WantedImage, Task<byte[]>> _configs = [];

    private StorageImages Storage => field ??= new(client, file.List, _applied, keyPath, overrides.Pull);

    /// <summary>Asks about all images at once. <see cref="ResolveAsync"/> reports what fails.</summary>
    public async Task LookUpAsync(IReadOnlyList<WantedImage> images, CancellationToken cancellationToken)
    {
        var tags = new TagLookup();
        var asking = EachAsync(images, MaxTagsAtOnce, async it =>
            _answers[it] = await AskAsync(tags, it, cancellationToken)
        );
        await Task.WhenAll(asking, _applied.ReadOwnAsync(cancellationToken));
        if (!images.All(IsSettled))
            await _applied.ReadOthersAsync(cancellationToken);
        await EachAsync([.. images.Where(NeedsConfig)], MaxSkopeosAtOnce, async wanted =>
        {
            using var silent = new NoProgress();
            Task reading = _configs[wanted] = new Skopeo(SourceOf(wanted), wanted.Arch, silent).ReadConfigAsync(
                cancellationToken
            );
            await reading.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        });

        Task EachAsync(IReadOnlyList<WantedImage> some, int atOnce, Func<WantedImage, Task> step) =>
            Parallel.ForEachAsync(
                some,
                new ParallelOptions { MaxDegreeOfParallelism = atOnce, CancellationToken = cancellationToken },
                async (wanted, _) => await step(wanted)
            );
    }

    /// <exception cref="RegistryUnavailableException">It needs a pull, which is not possible now. The message says what to do.</exception>
    public async Task<ResolvedImage> ResolveAsync(WantedImage wanted, CancellationToken cancellationToken)
    {
        var reuse = ReuseOf(wanted);
        if (IsKeptUnseen(wanted))
        {
            Storage.Warn(wanted);
            return reuse.Running!;
        }
        try
        {
            var newest = reuse.FindCurrent(_answers[wanted]) ?? await DescribeAsync(wanted, cancellationToken);
            if (await Storage.FindKeptAsync(wanted, newest.Artifact, cancellationToken) is { } kept)
                return new(kept, reuse.Running?.Digest) { IsSuperseded = true };
            return keyPath is null || newest.Artifact.Layers.Count > 0
                ? newest
                : await PullAsync(wanted, cancellationToken);
        }
        catch (RegistryUnavailableException outage)
        {
            if (overrides.Pull || reuse.FindSubstitute(_answers[wanted]) is not { } held)
                throw new RegistryUnavailableException($"{outage.Message} {AdviceFor(wanted)}");
            // Another list may hold a newer image of this tag than the one whose storage is at stake.
            if (await Storage.FindKeptAsync(wanted, held.Artifact, cancellationToken) is { } kept)
                return new(kept, Digest: null);
            client.Session.Warn(
                $"{wanted.Name} was not checked for a newer image, and stays the one that the flock holds. {outage.Message} Apply again later."
            );
            return held;
        }
    }

    private static async Task<TagAnswer> AskAsync(
        TagLookup tags,
        WantedImage wanted,
        CancellationToken cancellationToken
    ) =>
        wanted.Reference switch
        {
            null => new TagAnswer.Unclear(),
            { HasDigest: true } pinned => new TagAnswer.Found(pinned.Version),
            var tag => await tags.AskAsync(tag, cancellationToken),
        };

    private ImageReuse ReuseOf(WantedImage wanted) =>
        new(wanted, _applied.Held, RuntimeInformation.OSArchitecture.ToString().ToLowerInvariant());

    private string? DigestOf(WantedImage wanted) => (_answers[wanted] as TagAnswer.Found)?.Digest;

    // By digest, so that a tag which moves meanwhile can't put another image under the digest that the list records.
    private string SourceOf(WantedImage wanted) =>
        Skopeo.Scheme + (DigestOf(wanted) is { } digest ? $"{wanted.Reference!.Repository}@{digest}" : wanted.Name);

    private bool IsKeptUnseen(WantedImage wanted) =>
        ReuseOf(wanted).HasMoved(_answers[wanted]) && Storage.FindHolder(wanted) is not null;

    private bool IsSettled(WantedImage wanted) =>
        ReuseOf(wanted).FindCurrent(_answers[wanted]) is not null || IsKeptUnseen(wanted);

    // A slow registry gets a second chance with skopeo, unless the command can do without it.
    private string? FindOutage(WantedImage wanted) =>
        _answers[wanted] is TagAnswer.Unavailable outage
        && (
            outage.Reason == RegistryUnavailableException.RateLimit
            || (!overrides.Pull && ReuseOf(wanted).FindSubstitute(outage) is not null)
        )
            ? outage.Reason
            : null;

    // Reading the configuration counts as a pull too. It pays only if it may show that the flock has the layers.
    private bool NeedsConfig(WantedImage wanted)
    {
        if (IsSettled(wanted) || FindOutage(wanted) is not null)
            return false;
        var isNew = ReuseOf(wanted).Running is null && _applied.KnowsAllOrigins;
        return keyPath is null || DigestOf(wanted) is null || !isNew;
    }

    private async Task<ResolvedImage> DescribeAsync(WantedImage wanted, CancellationToken cancellationToken)
    {
        if (FindOutage(wanted) is { } reason)
            throw new RegistryUnavailableException(reason);
        if (!_configs.TryGetValue(wanted, out var config))
            return await PullAsync(wanted, cancellationToken);
        var artifact = ListFormat.ArtifactOf(LocalImage.Describe(await config, wanted.Arch).Record);
        // These need no proof: launchers verify each layer against the configuration.
        var known = _applied.Claimed.Artifacts.Concat(_applied.Held.Select(it => it.Image.Artifact));
        artifact.Layers.AddRange(known.FirstOrDefault(it => it.Checksum == artifact.Checksum)?.Layers ?? []);
        var running = ReuseOf(wanted).Running;
        return new(
            artifact,
            DigestOf(wanted) ?? (running?.Artifact.Checksum == artifact.Checksum ? running.Digest : null)
        );
    }

    private async Task<ResolvedImage> PullAsync(WantedImage wanted, CancellationToken cancellationToken)
    {
        using var progress = client.Session.StartProgress();
        using var image = new LocalImage();
        await image.LoadAsync(SourceOf(wanted), wanted.Arch, progress, cancellationToken);
        await image.SendAsync(client.Session, client.Node, progress, cancellationToken);
        return new(ListFormat.ArtifactOf(image.Record), DigestOf(wanted));
    }

    private string AdviceFor(WantedImage wanted)
    {
        var reuse = ReuseOf(wanted);
        if (overrides.Pull && reuse.FindSubstitute(_answers[wanted]) is not null)
            return $"Without {Objection.Pull}, it stays the image that the flock holds.";
        return reuse.Running?.Digest is { } digest
            ? $"The tag names a new image. To keep the one that runs, write {wanted.Name}@{digest}."
            : "The flock does not hold this image yet.";
    }
}
