using Crux.Intent;
using Crux.Intent.Snapshots;
using Crux.Khan;
using Crux.Khan.Model;
using Crux.Operations.Services;

namespace Crux.Operations.Lists;

/// <summary>Keeps the image of a service with storage when its tag moves.</summary>
/// <remarks>
/// A tag that has moved must not upgrade a database in an apply that was meant for another service.
/// Other services of the same tag keep it too, so that a worker and its application stay one version.
/// </remarks>
internal sealed class StorageImages(
    PlacementClient client,
    KhanList next,
    AppliedImages applied,
    string? keyPath,
    bool mayUpgrade
)
{
    private const string Advice = $"To upgrade it, add {Objection.Pull}.";

    private readonly KhanList _before = KhanList.Read(applied.List?.Source ?? "");

    /// <summary>The applied service whose storage keeps this tag's image; null if none does.</summary>
    public Service? FindHolder(WantedImage wanted)
    {
        if (mayUpgrade || wanted.Reference is { HasDigest: true })
            return null;
        var names = next.Services.Where(it => WantedImage.Of(it) == wanted).Select(it => it.Name).ToHashSet();
        return _before.Services.FirstOrDefault(it =>
            names.Contains(it.Name) && HasData(it) && WantedImage.Of(it) == wanted
        );
    }

    /// <summary>The image that must stay in place of the newest; null if that may run.</summary>
    public async Task<ListArtifact?> FindKeptAsync(
        WantedImage wanted,
        ListArtifact newest,
        CancellationToken cancellationToken
    )
    {
        if (FindHolder(wanted) is not { } holder)
            return null;
        var held = applied.Claimed.Artifacts.FirstOrDefault(it => it.Instance == AppliedBody.InstanceOf(holder));
        if (held is null || held.Checksum == newest.Checksum)
            return null;
        try
        {
            // This key is about to sign what the node says is applied.
            await AppliedBody.ReadAsync(client, applied.List!, keyPath, cancellationToken);
        }
        catch (Failure problem) when (applied.List!.Problem.Length > 0)
        {
            throw new Failure(
                problem.ExitCode,
                $"{wanted.Name} has a newer image, and the one of {holder.Name} can't be kept, because "
                    + $"{applied.List.Problem}; nothing was changed. Name the version that should run. {Advice}"
            );
        }
        Warn(wanted);
        return held;
    }

    public void Warn(WantedImage wanted) =>
        client.Session.Warn(
            $"{wanted.Name} has a newer image. {FindHolder(wanted)!.Name} has storage, so it keeps the one that it runs. {Advice}"
        );

    private static bool HasData(Service service) =>
        service.Program.AllVolumes.Any() || service.Program.Container.Mounts.Any(mount => !mount.IsReadOnly);
}
