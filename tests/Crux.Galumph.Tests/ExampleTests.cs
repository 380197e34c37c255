using System.Text.RegularExpressions;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;

namespace Crux.Galumph.Tests;

/// <summary>Compiles the C# examples of the manual as programs of a web project that refers to the Galumph sample.</summary>
public sealed partial class ExampleTests
{
    // What Microsoft.NET.Sdk.Web adds with ImplicitUsings.
    private static readonly string[] ImplicitUsings =
    [
        "System",
        "System.Collections.Generic",
        "System.IO",
        "System.Linq",
        "System.Net.Http",
        "System.Net.Http.Json",
        "System.Threading",
        "System.Threading.Tasks",
        "Microsoft.AspNetCore.Builder",
        "Microsoft.AspNetCore.Hosting",
        "Microsoft.AspNetCore.Http",
        "Microsoft.AspNetCore.Routing",
        "Microsoft.Extensions.Configuration",
        "Microsoft.Extensions.DependencyInjection",
        "Microsoft.Extensions.Hosting",
        "Microsoft.Extensions.Logging",
    ];

    private static readonly MetadataReference[] References =
    [
        .. ((string)AppContext.GetData("TRUSTED_PLATFORM_ASSEMBLIES")!)
            .Split(Path.PathSeparator)
            .Select(path => MetadataReference.CreateFromFile(path)),
    ];

    [GeneratedRegex("```csharp\n(?<code>.*?)```", RegexOptions.Singleline | RegexOptions.ExplicitCapture)]
    private static partial Regex Fence { get; }

    [Fact]
    public void Every_example_in_the_docs_that_starts_with_a_using_directive_compiles()
    {
        var examples = Directory
            .GetFiles(Path.Combine(Repository.Root, "docs"), "*.md", SearchOption.AllDirectories)
            .SelectMany(ExamplesOf)
            .Where(code => code.StartsWith("using ", StringComparison.Ordinal))
            .ToList();
        Assert.NotEmpty(examples);
        Assert.All(examples, code => Assert.Empty(ErrorsOf(code)));
    }

    [Fact]
    public void An_example_without_its_using_directive_does_not_compile() =>
        Assert.Contains(ErrorsOf("""await using var channel = CruxChannel.For("galumph2");"""), error =>
            error.Contains("CruxChannel", StringComparison.Ordinal)
        );

    private static IEnumerable<string> ExamplesOf(string page) =>
        Fence.Matches(File.ReadAllText(page)).Select(match => match.Groups["code"].Value);

    private static IEnumerable<string> ErrorsOf(string code)
    {
        var usings = string.Concat(ImplicitUsings.Select(name => $"global using {name};"));
        return CSharpCompilation
            .Create(
                "Example",
                [CSharpSyntaxTree.ParseText(usings), CSharpSyntaxTree.ParseText(code)],
                References,
                new(OutputKind.ConsoleApplication)
            )
            .GetDiagnostics()
            .Where(diagnostic => diagnostic.Severity == DiagnosticSeverity.Error)
            .Select(diagnostic => diagnostic.ToString());
    }
}
