using System.Text.Json.Nodes;

namespace Crux.Operations.Files;

/// <summary>What an image is built for, as images spell it. A part that is not known is empty.</summary>
internal sealed record ImagePlatform(string System, string Architecture, string Variant)
{
    /// <summary>The variant; empty for the one that every processor of the architecture runs.</summary>
    public string Level => (Architecture, Variant) is ("amd64", "v1") or ("arm64", "v8") ? "" : Variant;

    /// <param name="descriptor">The <c>platform</c> of an index's entry.</param>
    /// <param name="config">The image's configuration, which wins.</param>
    public static ImagePlatform Of(JsonNode? descriptor, JsonNode? config = null)
    {
        return new(Part("os"), Part("architecture"), Part("variant"));

        string Part(string name) => (string?)config?[name] ?? (string?)descriptor?[name] ?? "";
    }

    public override string ToString() => $"{System}/{Architecture}/{Variant}".Trim('/');
}
