using System.Text.RegularExpressions;
using Crux.Operations;
using Crux.System.Tests.Lab;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.CSharp.Syntax;

namespace Crux.Cli.Tests;

public sealed class NextStepTests
{
    /// <summary>Stands for text that is known only at run time.</summary>
    private const string Unknown = "…";

    [Theory]
    [InlineData("There is no list 'a'. 'crux lists' shows them.", true)]
    [InlineData("It is too large: split it.", true)]
    [InlineData("It is away. If it is gone for good, add --lost.", true)]
    [InlineData("See 'crux ps'. Nothing was changed.", false)]
    [InlineData("The name is in use.", false)]
    public void Advice_counts_only_at_the_end(string message, bool advises) =>
        Assert.Equal(advises, NextStep.IsIn(message));

    [Theory]
    [InlineData(ExitCode.Usage, "It is wrong. See 'crux node drain --help'.")]
    [InlineData(
        ExitCode.Refused,
        "It is wrong. See 'crux status' for the state of the flock, and 'crux node drain --help'."
    )]
    public void A_text_from_elsewhere_gets_advice_by_its_exit_code(int code, string expected) =>
        Assert.Equal(expected, NextStep.Ensure("It is wrong", code, "node drain"));

    [Fact]
    public async Task A_command_prints_that_advice() =>
        Assert.EndsWith(
            "See 'crux begat --help'.\n",
            (await Transcript.OfAsync("begat", "--jobs", "0")).Error,
            StringComparison.Ordinal
        );

    // The help is the right next step after a wrong command line, so only the other failures need advice of their own.
    [Fact]
    public void Every_failure_that_crux_words_itself_ends_with_its_own_advice()
    {
        var failures = (
            from project in (string[])["Crux.Cli", "Crux.Operations"]
            from path in Directory.GetFiles(
                Path.Combine(Programs.Root, "src", project),
                "*.cs",
                SearchOption.AllDirectories
            )
            from creation in CSharpSyntaxTree
                .ParseText(File.ReadAllText(path))
                .GetRoot()
                .DescendantNodes()
                .OfType<BaseObjectCreationExpressionSyntax>()
            where
                creation.ArgumentList is { Arguments: [var code, _] }
                && $"{code}".StartsWith("ExitCode.", StringComparison.Ordinal)
                && $"{code}" != "ExitCode.Usage"
            from text in TextsOf(creation.ArgumentList!.Arguments[1].Expression)
            where !text.TrimEnd('.', ' ').EndsWith(Unknown, StringComparison.Ordinal)
            // An exception's message brings its own full stop.
            select (File: Path.GetFileName(path), Text: Regex.Replace(text, $"{Unknown} (?=[A-Z])", $"{Unknown}. "))
        ).ToList();

        Assert.True(failures.Count > 100, "The search no longer finds the failures.");
        Problems.None(
            failures.Where(failure => !NextStep.IsIn(failure.Text)).Select(failure => $"{failure.File}: {failure.Text}")
        );
    }

    private static IEnumerable<string> TextsOf(SyntaxNode? expression) =>
        expression switch
        {
            LiteralExpressionSyntax literal => [literal.Token.ValueText],
            InterpolatedStringExpressionSyntax text =>
            [
                string.Concat(
                    text.Contents.Select(part =>
                        part is InterpolatedStringTextSyntax words ? words.TextToken.ValueText : Unknown
                    )
                ),
            ],
            BinaryExpressionSyntax sum when sum.IsKind(SyntaxKind.AddExpression) => TextsOf(sum.Left)
                .SelectMany(left => TextsOf(sum.Right).Select(right => left + right)),
            ConditionalExpressionSyntax choice => TextsOf(choice.WhenTrue).Concat(TextsOf(choice.WhenFalse)),
            ParenthesizedExpressionSyntax inner => TextsOf(inner.Expression),
            _ => [Unknown],
        };
}
