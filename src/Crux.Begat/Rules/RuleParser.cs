using Crux.Khan.Syntax;

namespace Crux.Begat.Rules;

/// <summary>Reads the statements of a Begatfile. After an error it goes on with the next line.</summary>
internal sealed class RuleParser(TokenReader tokens, ItemParser items)
{
    private const string Example = "build \"app\" from \"main.c\" { run \"cc ${in} -o ${out}\" }";

    private static readonly string[] Settings = ["run", "env", "pass", "tool", "network", "publish"];
    private static readonly string[] BuiltIn = ["in", "in.first", "out", "out.first", "stem"];

    /// <summary>By the text of a <c>run</c> line. Generated files repeat a few of those many times.</summary>
    private readonly Dictionary<string, (string Text, bool IsVariable)[]> _commands = [];

    public List<Rule> Rules { get; } = [];

    public List<Item> Defaults { get; } = [];

    public void ReadAll()
    {
        for (tokens.SkipLineEnds(); !tokens.IsDone; tokens.SkipLineEnds())
        {
            var (start, errors, rule) = (tokens.Position, tokens.Errors.Count, new Rule(tokens.Next, [], []));
            tokens.ReadLine(() => Statement(rule));
            tokens.SkipLineEnds();
            if (tokens.Next.Is("{") && (rule.At.Is("build") || tokens.Errors.Count > errors))
                Block(rule);
            else if (tokens.Position == start)
                tokens.Take();
            if (!rule.At.Is("build") || tokens.Errors.Count > errors)
                continue;
            if (rule.Script.Count == 0)
                tokens.Report(rule.At, "This rule has no recipe.", $"For example: {Example}");
            Rules.Add(rule);
        }
    }

    private void Statement(Rule rule)
    {
        if (tokens.TryTake("let"))
        {
            var name = tokens.Expect(TokenKind.Word, "a name", "let flags = \"-O2\" \"-Wall\"");
            // Defined at once, so that a mistake in its value is not reported again at each use.
            if (name.Is("from") || BuiltIn.Contains(name.Text) || !items.Variables.TryAdd(name.Text, []))
                throw new SyntaxException(name, $"{name.Quoted} is already defined.", "Choose another name.");
            tokens.Expect("=", "let flags = \"-O2\" \"-Wall\"");
            items.Variables[name.Text] = items.Items();
        }
        else if (tokens.TryTake("default"))
        {
            Defaults.AddRange(Files());
        }
        else
        {
            rule.Outputs.AddRange(
                tokens.TryTake("build")
                    ? Files()
                    : throw tokens.Unexpected("'build', 'let' or 'default'", Example, "build", "let", "default")
            );
            if (
                rule.Outputs.Count == 0
                || rule.Outputs.Exists(output =>
                    output.IsPattern != rule.IsPattern || (output.IsPattern && output.Text.Count('%') > 1)
                )
            )
                throw new SyntaxException(
                    rule.At,
                    "A rule needs outputs, either all with one % or all without.",
                    $"For example: {Example}"
                );
            if (rule.Outputs.Find(output => output.IsGlobbed) is { } source)
                throw new SyntaxException(
                    rule.At,
                    $"'{source.Text}' comes from a glob, so it can't be an output.",
                    "Name the outputs, or derive all of them with replace."
                );
            if (tokens.TryTake("from"))
                rule.Inputs.AddRange(Files());
        }
    }

    private List<Item> Files() =>
        items
            .Items()
            .ConvertAll(item =>
                FileNames.Check(item.Text, item.At) is var name && name == item.Text ? item : item with { Text = name }
            );

    private void Block(Rule rule)
    {
        var open = tokens.Take();
        for (tokens.SkipLineEnds(); !tokens.TryTake("}"); tokens.SkipLineEnds())
        {
            if (tokens.IsDone || tokens.Next.Is("build") || tokens.Next.Is("let"))
            {
                tokens.Report(open, "This block is not closed.", "Add a line with } after its last setting.");
                return;
            }
            if (!tokens.ReadLine(() => Setting(rule)))
                tokens.TryTake("{");
        }
    }

    private (string Text, bool IsVariable)[] Command()
    {
        var text = tokens.Next.Text;
        if (_commands.TryGetValue(text, out var known))
        {
            tokens.Take();
            return known;
        }
        var parts = items
            .Parts(BuiltIn)
            .Select(part => (part.Text.Replace("'", @"'\''", StringComparison.Ordinal), part.IsVariable));
        // Without eval, 'sh -e' would go on after a failure on the left of &&.
        return _commands[text] = [("eval '", false), .. parts, ("'\n", false)];
    }

    private void Setting(Rule rule)
    {
        const string EnvExample = "env LANG = \"C\"";
        switch (
            Array.Find(Settings, tokens.TryTake)
            ?? throw tokens.Unexpected($"a setting ({string.Join(", ", Settings)}) or '}}'", Example, Settings)
        )
        {
            case "run":
                rule.Script.AddRange(Command());
                break;
            case "env":
                var name = tokens.Expect(TokenKind.Word, "the name of a variable", EnvExample).Text;
                tokens.Expect("=", EnvExample);
                rule.Environment[name] = items.Word().Text;
                break;
            case "pass":
                rule.Passed.AddRange(items.Items().Select(item => item.Text));
                break;
            case "tool":
                rule.Tools.AddRange(items.Items().Select(item => item.Text));
                break;
            case "publish":
                if (rule.Outputs is [{ IsPattern: true }, ..])
                    throw new SyntaxException(
                        tokens.Next,
                        "A pattern rule can't publish.",
                        "Give each published program a rule of its own."
                    );
                var (api, instance) = new ValueParser(tokens).ServiceName("publish web1");
                rule.PublishAs = instance?.ToString() ?? api;
                break;
            default:
                rule.HasNetwork = true;
                break;
        }
    }
}
