namespace Crux.Khan.Model;

/// <summary>A string literal: pieces of text, and the names of <c>${…}</c> variables between them.</summary>
public sealed record TemplateText(IReadOnlyList<(string Text, bool IsVariable)> Parts)
{
    /// <summary>How the variables start that come from the service's manifest.</summary>
    public const string ManifestPrefix = "manifest.",
        SecretPrefix = "secret.";
}
