using Crux.Cli.Startup;
using Crux.System.Tests.Lab;

namespace Crux.Cli.Tests.Manual;

public sealed class ReferenceTests
{
    private const string Switch = "CRUX_WRITE_REFERENCE";

    private static readonly string Folder = Path.Combine(Programs.Root, "docs", "reference");

    private static readonly List<string> Verbs =
    [
        .. CommandTree.VerbsOf(CommandTree.Build()).Select(CommandTree.PathOf),
    ];

    [Fact]
    public void The_reference_is_what_the_commands_say()
    {
        var path = Path.Combine(Folder, "commands.md");
        var expected = CommandReference.Write(File.ReadAllText(Path.Combine(Folder, "command-details.md")));
        if (Environment.GetEnvironmentVariable(Switch) == "1")
            File.WriteAllText(path, expected);

        var stored = File.ReadAllText(path);
        var first = expected.Split('\n').Except(stored.Split('\n')).FirstOrDefault();
        Assert.True(
            stored == expected,
            $"docs/reference/commands.md is stale. Run '{Switch}=1 ./test cli', and commit it.\n{first}"
        );
    }

    [Fact]
    public void Every_command_has_a_record_with_AnswerOf_and_every_such_record_a_command()
    {
        var answered = JsonShape.Answers.Select(answer => answer.Command).ToList();
        Assert.Empty(Verbs.Except(answered));
        Assert.Empty(answered.Except(Verbs));
    }

    [Fact]
    public void Every_heading_of_the_details_names_commands()
    {
        var headings = File.ReadLines(Path.Combine(Folder, "command-details.md"))
            .Where(line => line.StartsWith("## ", StringComparison.Ordinal));
        Assert.Empty(headings.SelectMany(line => line[3..].Split(", ")).Except(Verbs));
    }

    [Fact]
    public void Each_row_of_the_table_builds_the_command_that_it_names() =>
        Assert.Equal(
            CommandTable.Groups.SelectMany(group => group.Verbs).Select(verb => verb.Name),
            CommandTree.Build().Subcommands.Select(it => it.Name)
        );
}
