using System.Collections.Concurrent;
using Crux.Contracts.Files;
using Crux.Contracts.Instances;
using Crux.Launcher.Containers;
using Crux.Linux;

namespace Crux.Launcher.Launching;

/// <summary>The images that are unpacked ahead of their start. They count as used, so that no clean-up removes them before it.</summary>
/// <remarks>Thread-safe.</remarks>
public sealed class AwaitedImages(LauncherSite site)
{
    /// <summary>An image that has not started after this time is an unused one.</summary>
    private const int KeepMs = 15 * 60_000;

    // By image: until when it is kept.
    private readonly ConcurrentDictionary<(string Id, bool IsExact), long> _until = new();

    public IEnumerable<InstanceSpec> Specs
    {
        get
        {
            foreach (var expired in _until.Where(it => it.Value < Libc.BootMs))
                _until.TryRemove(expired);
            return _until.Keys.Select(SpecOf);
        }
    }

    /// <param name="archive">See <see cref="ArtifactStore.Ensure"/>.</param>
    /// <exception cref="InstanceRefusedException">The image can't run here.</exception>
    public void Unpack(string id, bool isExact, IEnumerable<ReadOnlyMemory<byte>> archive)
    {
        var image = (id, isExact);
        if (!Checksum.TryParse(id, out _, out var problem))
            throw new InstanceRefusedException(problem);
        if (Container.FindObstacle(SpecOf(image), site.Isolation) is { } obstacle)
            throw new InstanceRefusedException(obstacle);
        // Before the unpacking, because a clean-up may run as soon as the image appears.
        _until[image] = long.MaxValue;
        try
        {
            site.Artifacts.Ensure(SpecOf(image), archive);
        }
        finally
        {
            _until[image] = Libc.BootMs + KeepMs;
        }
    }

    /// <summary>Call it when a start keeps the image.</summary>
    public void Release(InstanceSpec spec) =>
        _until.TryRemove((spec.Artifact, spec.Container is { LikeDocker: true }), out _);

    private static InstanceSpec SpecOf((string Id, bool IsExact) image) =>
        new()
        {
            Artifact = image.Id,
            Image = true,
            Container = new() { LikeDocker = image.IsExact },
        };
}
