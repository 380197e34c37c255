using System.Text.RegularExpressions;

namespace Crux.Architecture.Tests;

/// <summary>A user needs no name of Crux's inner parts. Commands, codes, keys and paths may have one, but no sentence.</summary>
public sealed partial class WordTests
{
    private const string Rule = "Write the standard term from docs/reference/glossary.md:";

    [GeneratedRegex(
        @"(?<![\w./-]|crux |crux info )(steward|reeve|dean|proctor|picket|keeper|pastiche|muster|confab|healthminder|heartbeater|group info)s?\b(?![./-]\w)",
        RegexOptions.IgnoreCase | RegexOptions.ExplicitCapture
    )]
    private static partial Regex InnerName { get; }

    // Comments and characters come first, so that a quote in one begins no string.
    [GeneratedRegex("""//.*|'(\\.|[^'\\])'|"(?<text>(\\.|[^"\\\n])*)["]""", RegexOptions.ExplicitCapture)]
    private static partial Regex CSharpString { get; }

    [GeneratedRegex("""//.*|/\*.*|(?<quote>['"`])(?<text>(\\.|[^\\\n])*?)\k<quote>""", RegexOptions.ExplicitCapture)]
    private static partial Regex ScriptString { get; }

    // An interpolation may hold a string, and then seems to have no end or no beginning.
    [GeneratedRegex(@"\{[^}]*(\}|$)|^[^{]*\}")]
    private static partial Regex Interpolation { get; }

    [GeneratedRegex(@"^(muster (rm|keep|approve|v1|delegation v1)|info keepers) ?$", RegexOptions.ExplicitCapture)]
    private static partial Regex CommandOrFormat { get; }

    [GeneratedRegex(@"`[^`\n]+`|\]\([^)]*\)|\([a-z-]+\)$")]
    private static partial Regex CodeOrLink { get; }

    [GeneratedRegex(@"(?<![\d.])0\.[1-3]\.0(?![\d]|\.\d)|\b[Rr]elease 0\.\d")]
    private static partial Regex EarlierRelease { get; }

    [Fact]
    public void No_message_or_help_names_an_inner_part()
    {
        var breaches =
            from file in Repository.Sources("src").Concat(Repository.Files.Where(IsDashboardScript))
            where !file.StartsWith("src/Crux.Simulator/", StringComparison.Ordinal)
            let strings = IsDashboardScript(file) ? ScriptString : CSharpString
            from match in strings.Matches(Repository.Read(file))
            where NamesInnerPart(match.Groups["text"].Value)
            select $"{file}: {match.Value}";
        Broken.None(breaches, Rule);
    }

    [Fact]
    public void The_tutorial_and_the_guides_name_no_inner_part()
    {
        var breaches =
            from file in Repository.Files
            where Path.GetDirectoryName(file) is "docs/guides" or "docs/tutorial" && Path.GetExtension(file) == ".md"
            from line in Repository.Lines(file)
            where InnerName.IsMatch(CodeOrLink.Replace(line, ""))
            select $"{file}: {line}";
        Broken.None(breaches, Rule);
    }

    [Fact]
    public void Only_the_table_of_formats_names_an_earlier_release()
    {
        var breaches =
            from file in Repository.Files
            where file.StartsWith("docs/", StringComparison.Ordinal) && Path.GetExtension(file) == ".md"
            where file != "docs/reference/formats.md"
            from line in Repository.Lines(file)
            where EarlierRelease.IsMatch(line)
            select $"{file}: {line}";
        Broken.None(breaches, "The manual describes today's product. This belongs in CHANGELOG.md:");
    }

    [Theory]
    [InlineData("The steward is away.", true)]
    [InlineData("{count} keepers answer", true)]
    [InlineData("See 'crux muster' and 'crux info keepers'.", false)]
    [InlineData("It is {status.Steward}, at /run/crux/reeve.sock", false)]
    public void A_sentence_counts_and_a_command_or_a_path_does_not(string text, bool counts) =>
        Assert.Equal(counts, NamesInnerPart(text));

    private static bool IsDashboardScript(string file) =>
        Path.GetDirectoryName(file) == "src/Crux.Cli/Dashboard/Web" && Path.GetExtension(file) == ".js";

    private static bool NamesInnerPart(string text)
    {
        var words = Interpolation.Replace(text, "");
        var isSentence = words.Contains(' ', StringComparison.Ordinal) && !CommandOrFormat.IsMatch(words);
        return isSentence && InnerName.IsMatch(words);
    }
}
