using System.Buffers;
using System.Text;

namespace Crux.Begat.Rules;

/// <summary>A rule with its file names filled in.</summary>
public sealed class BuildStep
{
    private const int UsualScriptLength = 64;

    private static readonly SearchValues<char> PlainCharacters = SearchValues.Create(
        "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_./"
    );

    private readonly List<string> _arguments = [];

    internal BuildStep(Rule rule, string? stem, List<string> inputs, Dictionary<string, List<Item>> variables)
    {
        (Rule, Inputs, Outputs) = (rule, inputs, rule.Outputs.ConvertAll(output => output.With(stem)));
        var script = new StringBuilder(UsualScriptLength);
        foreach (var (text, isVariable) in rule.Script)
        {
            if (isVariable)
                AppendWords(script, WordsOf(text, stem, variables));
            else
                script.Append(text);
        }
        Script = script.ToString();
    }

    /// <summary>Its first output.</summary>
    public string Name => Outputs[0];

    /// <summary>A name that ends with / is a folder.</summary>
    public IReadOnlyList<string> Outputs { get; }

    /// <summary>Source files, and outputs of other steps.</summary>
    public IReadOnlyList<string> Inputs { get; }

    /// <summary>For <c>sh -e</c>, with <see cref="Arguments"/>.</summary>
    public string Script { get; }

    /// <summary>The script's positional parameters.</summary>
    public IReadOnlyList<string> Arguments => _arguments;

    /// <summary>The api or instance as which its first output is published; null if it isn't.</summary>
    public string? PublishAs => Rule.PublishAs;

    /// <summary>Whether it reads this machine's environment, and so can't run on another.</summary>
    public bool IsLocal => Rule.Passed.Count > 0;

    internal Rule Rule { get; }

    private static string AsPath(string name) => name.StartsWith('-') ? "./" + name : name;

    private static IReadOnlyList<string> AsPaths(IReadOnlyList<string> names) =>
        names is [[not '-', ..]] ? names : [.. names.Select(AsPath)];

    private IReadOnlyList<string> WordsOf(string variable, string? stem, Dictionary<string, List<Item>> variables) =>
        variable switch
        {
            "in" => AsPaths(Inputs),
            "in.first" => Inputs.Count == 0 ? [] : [AsPath(Inputs[0])],
            "out" => AsPaths(Outputs),
            "out.first" => [AsPath(Name)],
            "stem" => [stem ?? ""],
            _ => variables[variable].ConvertAll(item => item.IsGlobbed ? AsPath(item.Text) : item.Text),
        };

    private void AppendWords(StringBuilder script, IReadOnlyList<string> words)
    {
        for (var index = 0; index < words.Count; index++)
            script.Append(index == 0 ? "" : " ").Append(Quote(words[index]));
    }

    // Any other word is an argument of the script, so the shell never reads it as code, whatever quotes surround it.
    private string Quote(string word)
    {
        if (word.Length > 0 && !word.AsSpan().ContainsAnyExcept(PlainCharacters))
            return word;
        _arguments.Add(word);
        return $"\"${{{_arguments.Count}}}\"";
    }
}
