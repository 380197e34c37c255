using Crux.Intent.Lists;

namespace Crux.Intent.Snapshots;

/// <summary>Lets a change be judged with manifests that are not stored yet.</summary>
public static class ManifestOverlay
{
    /// <summary>The intent with these manifests in place of the stored ones. One that can't be read is left out.</summary>
    public static IntentSnapshot WithManifests(this IntentSnapshot intent, IEnumerable<Document> manifests) =>
        intent with
        {
            Manifests = intent.Manifests.SetItems(
                manifests.Where(it => it.Manifest is not null).Select(it => KeyValuePair.Create(it.Manifest!.App, it))
            ),
        };
}
