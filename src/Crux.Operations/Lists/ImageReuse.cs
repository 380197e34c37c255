using Crux.Launcher.Containers;
using Crux.Operations.Registries;

namespace Crux.Operations.Lists;

/// <summary>Decides whether an image that the flock holds can stand for a wanted one, so that no pull is needed. It does no IO.</summary>
/// <param name="held">Only from lists with a valid signature, because the result is signed again.</param>
/// <param name="ownArch">This machine's processor, spelled like a node's attribute.</param>
public sealed class ImageReuse(WantedImage wanted, IReadOnlyList<HeldImage> held, string ownArch)
{
    /// <summary>What the list runs under this name now.</summary>
    public ResolvedImage? Running => held.FirstOrDefault(it => it.IsOwn && it.Wanted == wanted)?.Image;

    // After 'crux apply --only', the services of one tag may run different images.
    private bool HasOneImage =>
        held.Where(it => it.IsOwn && it.Wanted == wanted).DistinctBy(it => it.Image.Artifact.Checksum).Count() == 1;

    /// <summary>The image that the registry would send; null if the flock is not known to hold it.</summary>
    public ResolvedImage? FindCurrent(TagAnswer answer) =>
        answer is TagAnswer.Found found ? Find(it => it.Image.Digest == found.Digest) : null;

    /// <summary>Whether the tag is known to name something else than <see cref="Running"/>.</summary>
    public bool HasMoved(TagAnswer answer) =>
        answer is TagAnswer.Found found
        && Running is { HasOrigin: true } running
        && running.Digest != found.Digest
        && HasOneImage;

    /// <summary>The image to go on with while the registry sends none; null if a new one is needed.</summary>
    public ResolvedImage? FindSubstitute(TagAnswer answer)
    {
        var named = Running ?? Find(it => wanted.Reference is { } reference && it.Wanted.Reference == reference);
        // Somebody has pushed a new image. To go on with the old one would report a deployment that did not happen.
        var isOutdated = answer is TagAnswer.Found && named is { HasOrigin: true };
        return isOutdated ? null : named;
    }

    // An index has the same digest for every processor.
    private ResolvedImage? Find(Func<HeldImage, bool> isSame) =>
        held.Where(isSame)
            .Where(it =>
                (it.IsOwn && it.Wanted.Arch == wanted.Arch)
                || it.Image.Artifact.Arch == ImageConfig.ArchOf(wanted.Arch ?? ownArch)
            )
            .OrderByDescending(it => it.IsOwn)
            .ThenByDescending(it => it.Wanted == wanted)
            .FirstOrDefault()
            ?.Image;
}
