using Crux.Intent;
using Crux.Khan;

namespace Crux.Operations.Lists;

/// <summary>An image from a registry that an applied list has, so that the flock holds its files.</summary>
/// <param name="IsOwn">Whether that list is the one that is being replaced.</param>
public sealed record HeldImage(WantedImage Wanted, ResolvedImage Image, bool IsOwn)
{
    public static IEnumerable<HeldImage> AllOf(ListBody body, bool isOwn)
    {
        var artifacts = body.Artifacts.ToLookup(it => it.Instance);
        var origins = body.Origins.ToLookup(it => it.Instance);
        foreach (var service in KhanList.Read(body.Source).Services)
        {
            var instance = AppliedBody.InstanceOf(service);
            if (
                WantedImage.Of(service) is not { IsPath: false } wanted
                || artifacts[instance].FirstOrDefault() is not { } artifact
            )
                continue;
            ResolvedImage image = (wanted.Reference, origins[instance].FirstOrDefault()) switch
            {
                ({ HasDigest: true } pinned, _) => new(artifact, pinned.Version),
                (_, { Digest: "" }) => new(artifact, null) { IsSuperseded = true },
                (_, var origin) => new(artifact, origin?.Digest),
            };
            yield return new(wanted, image, isOwn);
        }
    }
}
