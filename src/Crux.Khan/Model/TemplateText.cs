namespace Crux.Khan.Model;

/// <summary>A string literal: pieces of text, and the names of <c>${…}</c> variables between them.</summary>
public sealed record TemplateText(IReadOnlyList<(string Text, bool IsVariable)> Parts);
