using Crux.Khan;
using Crux.Khan.Syntax;

namespace Crux.Begat.Rules;

/// <summary>The steps that some targets need.</summary>
public sealed class BuildGraph
{
    /// <summary>The longest chain of steps, and of pattern rules within it.</summary>
    private const int MaxDepth = 1_000,
        MaxPatternDepth = 4;

    private readonly Dictionary<string, Rule> _explicit = [];
    private readonly Dictionary<string, BuildStep> _producers = [];
    private readonly bool _hasFolderOutputs;
    private readonly List<Rule> _patterns;
    private readonly Dictionary<string, List<Item>> _variables;
    private readonly Func<string, bool> _exists;
    private readonly List<BuildStep> _steps = [];
    private readonly List<(Rule Rule, string? Stem, string Name)> _path = [];

    private BuildGraph(RuleParser parsed, Dictionary<string, List<Item>> variables, Func<string, bool> exists)
    {
        (_patterns, _variables, _exists) = (parsed.Rules.FindAll(rule => rule.IsPattern), variables, exists);
        _explicit.EnsureCapacity(parsed.Rules.Count);
        _producers.EnsureCapacity(parsed.Rules.Count);
        foreach (var rule in parsed.Rules.Where(rule => !rule.IsPattern))
        {
            foreach (var output in rule.Outputs)
            {
                if (!_explicit.TryAdd(output.Text, rule))
                    throw Twice(output.Text, _explicit[output.Text], output.At);
                _hasFolderOutputs |= output.Text.EndsWith('/');
            }
        }
    }

    /// <summary>Each after those whose outputs it reads.</summary>
    public IReadOnlyList<BuildStep> Steps => _steps;

    /// <summary>The steps of the targets themselves.</summary>
    public IReadOnlySet<BuildStep> Goals { get; private set; } = new HashSet<BuildStep>();

    /// <summary>Reads a Begatfile.</summary>
    /// <param name="targets">If empty: those of <c>default</c>, or else the outputs that no rule reads.</param>
    /// <param name="glob">The sorted files that match some patterns; one that starts with ! excludes.</param>
    /// <exception cref="BuildException">The text has mistakes, or no rule builds a target.</exception>
    public static BuildGraph Read(
        string text,
        IReadOnlyList<string> targets,
        Func<IEnumerable<string>, IEnumerable<string>> glob,
        Func<string, bool> exists
    )
    {
        var tokens = new TokenReader(Lexer.Split(KhanText.Normalize(text)));
        var items = new ItemParser(tokens, glob);
        var (parser, graph) = (new RuleParser(tokens, items), (BuildGraph?)null);
        parser.ReadAll();
        if (tokens.Errors.Count == 0)
        {
            tokens.ReadLine(() =>
            {
                // A glob must give the same files before and after a build. Only the rules tell which files are outputs, so the text is read again without those.
                var rules = new BuildGraph(parser, items.Variables, exists);
                var built = items
                    .Globbed.Where(name => rules.FindRule(name) is not null || rules.FindOutputAbove(name) is not null)
                    .ToHashSet();
                graph =
                    built.Count == 0
                        ? rules.VisitTargets(parser, targets)
                        : Read(text, targets, patterns => glob(patterns).Where(name => !built.Contains(name)), exists);
            });
        }
        return graph
            ?? throw new BuildException("The Begatfile has errors; nothing was built.") { Errors = tokens.Errors };
    }

    /// <summary>Null for a source file.</summary>
    public BuildStep? ProducerOf(string name) => _producers.GetValueOrDefault(name);

    private static SyntaxException Twice(string name, Rule first, Token at) =>
        new(at, $"The rule on line {first.At.Line} already builds '{name}'.", "Give each output one rule.");

    private BuildGraph VisitTargets(RuleParser parsed, IReadOnlyList<string> targets)
    {
        var wanted =
            targets.Count > 0 ? targets.Select(FileNames.Normalize)
            : parsed.Defaults.Count > 0 ? parsed.Defaults.Select(item => item.Text)
            : _explicit.Keys.Except(parsed.Rules.SelectMany(rule => rule.Inputs).Select(input => Spelled(input.Text)));
        // If every output is also an input, there is a cycle to report.
        Goals = wanted
            .DefaultIfEmpty(_explicit.Keys.FirstOrDefault())
            .Select(name => (name is null ? null : Visit(Spelled(name))) ?? throw NoRule(name, parsed.Defaults))
            .ToHashSet();
        return this;
    }

    private Exception NoRule(string? name, List<Item> defaults)
    {
        if (name is null)
            return new BuildException("There is nothing to build. Name a target, or add a 'default' line.");
        var hint = Spelling.Closest(name, _explicit.Keys) is { } meant
            ? $"Did you mean '{meant}'?"
            : "Name the output of a rule whose inputs exist.";
        return defaults.Find(item => item.Text == name) is { } item
            ? new SyntaxException(item.At, $"No rule builds '{name}'.", hint)
            : new BuildException($"No rule builds '{name}'. {hint}");
    }

    private string Spelled(string name) => _hasFolderOutputs && _explicit.ContainsKey(name + "/") ? name + "/" : name;

    private string? FindOutputAbove(string name) =>
        _hasFolderOutputs ? FileNames.FoldersAbove(name).FirstOrDefault(_explicit.ContainsKey) : null;

    private (Rule Rule, string? Stem)? FindRule(string name, int depth = 0)
    {
        if (_explicit.TryGetValue(name, out var named))
            return (named, null);
        return _patterns.Count > 0 && depth < MaxPatternDepth ? FindPattern(name, depth) : null;
    }

    private (Rule Rule, string? Stem)? FindPattern(string name, int depth)
    {
        (Rule Rule, string? Stem)? found = null;
        foreach (var rule in _patterns)
        {
            if (
                rule.Outputs.Select(output => output.StemOf(name)).FirstOrDefault(it => it is not null) is { } stem
                && rule.Inputs.TrueForAll(input =>
                    !input.IsPattern || _exists(input.With(stem)) || FindRule(input.With(stem), depth + 1) is not null
                )
            )
            {
                found = found is { } first ? throw Twice(name, first.Rule, rule.At) : (rule, stem);
            }
        }
        return found;
    }

    private BuildStep? Visit(string name) =>
        _producers.TryGetValue(name, out var known) || FindRule(name) is not var (rule, stem)
            ? known
            : AddStep(name, rule, stem);

    private BuildStep AddStep(string name, Rule rule, string? stem)
    {
        if (_path.FindIndex(it => ReferenceEquals(it.Rule, rule) && it.Stem == stem) is >= 0 and var start)
            throw new SyntaxException(
                rule.At,
                $"These outputs depend on each other: {string.Join(" -> ", _path.Skip(start).Select(it => it.Name))} -> {name}.",
                "Remove one of the inputs."
            );
        if (_path.Count == MaxDepth)
            throw new SyntaxException(
                rule.At,
                $"More than {MaxDepth} rules depend on each other in one chain.",
                "Join some of them."
            );
        _path.Add((rule, stem, name));
        var inputs = rule.Inputs.ConvertAll(input => VisitInput(input, stem));
        if (inputs.Count > 1)
            inputs = [.. inputs.Distinct()];
        _path.RemoveAt(_path.Count - 1);
        var step = new BuildStep(rule, stem, inputs, _variables);
        foreach (var output in step.Outputs)
        {
            var other = _explicit.GetValueOrDefault(
                FindOutputAbove(FileNames.Check(output, rule.At)) ?? (stem is null ? output + "/" : output)
            );
            if (other is not null || !_producers.TryAdd(output, step))
                throw Twice(output, other ?? _producers[output].Rule, rule.At);
        }
        _steps.Add(step);
        return step;
    }

    private string VisitInput(Item input, string? stem)
    {
        if (input.IsGlobbed)
            return input.Text;
        var name = Spelled(FileNames.Check(input.With(stem), input.At));
        if (FindOutputAbove(name) is { } folder)
            throw new SyntaxException(
                input.At,
                $"'{name}' is inside the output '{folder}'.",
                $"Name \"{folder}\" as the input."
            );
        return Visit(name) is not null || _exists(name)
            ? name
            : throw new SyntaxException(
                input.At,
                $"There is no file '{name}', and no rule builds it.",
                $"Create it, or add a rule. For a folder of sources, write glob(\"{name.TrimEnd('/')}/**\")."
            );
    }
}
