using Crux.Khan.Syntax;

namespace Crux.Begat.Rules;

/// <summary>One <c>build</c> statement.</summary>
internal sealed record Rule(Token At, List<Item> Outputs, List<Item> Inputs)
{
    public bool IsPattern => Outputs[0].IsPattern;

    /// <summary>The shell script: text, and the names of variables.</summary>
    public List<(string Text, bool IsVariable)> Script { get; } = [];

    public SortedDictionary<string, string> Environment { get; } = new(StringComparer.Ordinal);

    /// <summary>Null if the recipe has the caller's PATH.</summary>
    public string? SearchPath => Environment.GetValueOrDefault("PATH");

    public List<string> Passed { get; } = [];

    public List<string> Tools { get; } = [];

    public bool HasNetwork { get; set; }

    public string? PublishAs { get; set; }
}
