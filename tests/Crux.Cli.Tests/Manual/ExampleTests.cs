using System.CommandLine;
using System.Text.RegularExpressions;
using Crux.Cli.Running;
using Crux.Cli.Startup;
using Crux.Khan;
using Crux.System.Tests.Lab;

namespace Crux.Cli.Tests.Manual;

/// <summary>The commands and lists that the manual and the help show are ones that <c>crux</c> takes.</summary>
public sealed partial class ExampleTests
{
    private static readonly RootCommand Root = CommandTree.Build();

    private static readonly List<(string Name, string Text)> Pages =
    [
        .. Directory
            .GetFiles(Path.Combine(Programs.Root, "docs"), "*.md", SearchOption.AllDirectories)
            .Concat(Directory.GetFiles(Programs.Root, "*.md"))
            .Append(Path.Combine(Programs.Root, "deploy", "README.md"))
            .Select(path => (Path.GetRelativePath(Programs.Root, path), File.ReadAllText(path))),
    ];

    [GeneratedRegex(
        @"^ *```(?<language>\w*)[^\n]*\n(?<code>.*?)^ *```",
        RegexOptions.Multiline | RegexOptions.Singleline | RegexOptions.ExplicitCapture
    )]
    private static partial Regex Block { get; }

    // From 'crux' where a command can begin, up to the shell's next operator or comment.
    [GeneratedRegex(
        """(?<=(^|[|;(&]|\bdo|\buntil|\bif|\brun:|\$) *)crux( +(?<word>('[^']*'|"[^"]*"|[^\s|;&<>)#'"])+))+""",
        RegexOptions.Multiline | RegexOptions.ExplicitCapture
    )]
    private static partial Regex Invocation { get; }

    // In prose a command may lack its arguments. 'crux identity v1' is a text that is signed.
    [GeneratedRegex(@"`crux (?![a-z ]+\sv\d)(?<words>[a-z][^`]*)`", RegexOptions.ExplicitCapture)]
    private static partial Regex Mention { get; }

    [GeneratedRegex(@"^(run|once|every|ingress) .*\{$", RegexOptions.Multiline)]
    private static partial Regex Statement { get; }

    [Fact]
    public void Every_command_in_a_block_of_the_manual_parses()
    {
        var problems =
            from page in Pages
            from block in Block.Matches(page.Text)
            where block.Groups["language"].Value is "sh" or "console" or "yaml"
            from line in block.Groups["code"].Value.Replace("\\\n", " ", StringComparison.Ordinal).Split('\n')
            where block.Groups["language"].Value != "console" || line.Contains("$ ", StringComparison.Ordinal)
            from problem in ProblemsOf(line)
            select $"{page.Name}: {problem}";
        Problems.None(problems);
    }

    [Fact]
    public void Every_example_in_the_help_parses()
    {
        var examples = CommandTree
            .VerbsOf(Root)
            .OfType<TaughtCommand>()
            .SelectMany(command => command.Examples)
            .Concat(TeachingHelp.RootExamples);
        Problems.None(examples.SelectMany(example => ProblemsOf(example.Line)));
    }

    [Theory]
    [InlineData("crux ps --wach")]
    [InlineData("n1$ crux node drian n2 --wait")]
    [InlineData("until crux why; do :; done")]
    public void A_wrong_command_is_found(string line) => Assert.NotEmpty(ProblemsOf(line));

    [Fact]
    public void Every_command_that_the_prose_names_exists_with_its_options()
    {
        var unknown =
            from page in Pages
            from mention in Mention.Matches(page.Text)
            where !Exists(mention.Groups["words"].Value.Split(" -- ")[0].Split(' '))
            select $"{page.Name}: {mention.Value}";
        Problems.None(unknown);
    }

    [Fact]
    public void Every_list_in_the_manual_is_marked_as_khan_and_has_no_errors()
    {
        var blocks = Pages
            .SelectMany(page =>
                Block
                    .Matches(page.Text)
                    .Select(block =>
                        (page.Name, Language: block.Groups["language"].Value, Code: block.Groups["code"].Value)
                    )
            )
            .ToList();
        var lists = blocks.FindAll(block => block.Language == "khan");

        Assert.NotEmpty(lists);
        Problems.None(
            lists.SelectMany(list =>
                KhanList.Read(list.Code).Errors.Select(error => error.Render(list.Name, list.Code))
            )
        );
        Assert.DoesNotContain(blocks, block => block.Language is "" or "text" or "sh" && Statement.IsMatch(block.Code));
    }

    private static IEnumerable<string> ProblemsOf(string line) =>
        from invocation in Invocation.Matches(line.Split(" # ")[0])
        let words = invocation.Groups["word"].Captures.Select(word => word.Value.Trim('\'', '"')).ToList()
        let parsed = Root.Parse(words, new ParserConfiguration { ResponseFileTokenReplacer = null })
        // The value of a shell variable is unknown, so a complaint about it does not count.
        let errors = parsed
            .Errors.Where(error => !error.Message.Contains("'$", StringComparison.Ordinal))
            .Select(error => error.Message)
        from problem in Exists([.. words.TakeWhile(word => word != "--")])
            ? errors.Take(1)
            : ["There is no such command or option."]
        select $"{invocation.Value}: {problem}";

    private static bool Exists(string[] words)
    {
        Command command = Root;
        foreach (var word in words.TakeWhile(word => word.Length > 0 && char.IsAsciiLetterLower(word[0])))
        {
            if (command.Subcommands.FirstOrDefault(it => it.Name == word) is { } below)
                command = below;
            else if (command is { Subcommands.Count: > 0, Arguments.Count: 0 })
                return false;
            else
                break;
        }
        return words
            .Where(word => word.StartsWith("--", StringComparison.Ordinal))
            .All(word => command.Options.Concat(Root.Options).Any(option => option.Name == word));
    }
}
