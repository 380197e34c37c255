using System.Text;

namespace Crux.Begat.Rules;

/// <summary>A rule with its file names filled in.</summary>
public sealed class BuildStep
{
    internal BuildStep(Rule rule, string? stem, List<string> inputs, Dictionary<string, List<Item>> variables)
    {
        (Rule, Inputs, Outputs) = (rule, inputs, rule.Outputs.ConvertAll(output => output.With(stem)));
        var (script, arguments) = (new StringBuilder(), new List<string>());
        foreach (var (text, isVariable) in rule.Script)
            _ = isVariable ? script.AppendJoin(' ', WordsOf(text).Select(Quote)) : script.Append(text);
        (Script, Arguments) = (script.ToString(), arguments);

        IEnumerable<string> WordsOf(string variable) => variable switch
        {
            "in" => Inputs.Select(AsPath),
            "in.first" => Inputs.Take(1).Select(AsPath),
            "out" => Outputs.Select(AsPath),
            "out.first" => [AsPath(Name)],
            "stem" => [stem ?? ""],
            _ => variables[variable].Select(item => item.IsGlobbed ? AsPath(item.Text) : item.Text),
        };

        // Any other word is an argument of the script, so the shell never reads it as code, whatever quotes surround it.
        string Quote(string word)
        {
            if (word.Length > 0 && word.All(c => char.IsAsciiLetterOrDigit(c) || c is '-' or '_' or '.' or '/'))
                return word;
            arguments.Add(word);
            return $"\"${{{arguments.Count}}}\"";
        }

        static string AsPath(string name) => name.StartsWith('-') ? "./" + name : name;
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
    public IReadOnlyList<string> Arguments { get; }

    /// <summary>The api or instance as which its first output is published; null if it isn't.</summary>
    public string? PublishAs => Rule.PublishAs;

    /// <summary>Whether it reads this machine's environment, and so can't run on another.</summary>
    public bool IsLocal => Rule.Passed.Count > 0;

    internal Rule Rule { get; }
}
