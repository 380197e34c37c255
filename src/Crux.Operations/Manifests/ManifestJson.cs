using Crux.Documents;

namespace Crux.Operations.Manifests;

/// <summary>A manifest, with only the names of its secrets.</summary>
[AnswerOf("manifest get", "manifest export")]
public sealed record ManifestJson(
    string App,
    long Version,
    string ChangedAt,
    IReadOnlyDictionary<string, string> Values,
    IReadOnlyList<string> Secrets,
    IReadOnlyList<string> AllowedNodes,
    IReadOnlyList<string> AllowedServices
)
{
    public static ManifestJson Of(Manifest manifest, NodeConnection node) =>
        new(
            node.Horde.Length > 0 ? HordeNames.LocalOf(manifest.App) : manifest.App,
            manifest.Version,
            Words.At(manifest.ChangedUnixMs),
            new OrderedDictionary<string, string>(manifest.Values.OrderBy(pair => pair.Key, NaturalOrder.Instance)),
            [.. manifest.Secrets.Keys.Order(NaturalOrder.Instance)],
            manifest.AllowedNodes,
            [.. manifest.AllowedServices.Select(HordeNames.LocalOf)]
        );
}
