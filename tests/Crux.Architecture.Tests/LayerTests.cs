using System.Text.RegularExpressions;

namespace Crux.Architecture.Tests;

/// <summary>What keeps the layers apart, beyond the table of references.</summary>
public sealed partial class LayerTests
{
    private static readonly string[] DoIo =
    [
        "System.IO.",
        "System.Net.Sockets.",
        "System.Net.Http.",
        "System.Threading.",
        "System.Diagnostics.Process",
        "System.Console.",
        "System.Diagnostics.Stopwatch.",
        "System.TimeProvider.",
        "System.Random.",
        "Microsoft.",
        "Grpc.",
    ];

    [GeneratedRegex(
        @"^using (?:static )?(?<name>Crux\.[\w.]+);",
        RegexOptions.Multiline | RegexOptions.ExplicitCapture
    )]
    private static partial Regex Using { get; }

    [GeneratedRegex("""InternalsVisibleTo(?: Include=|\()"(?<name>[\w.]+)""", RegexOptions.ExplicitCapture)]
    private static partial Regex Grant { get; }

    [GeneratedRegex(@"\[(Library|Dll)Import\(")]
    private static partial Regex Native { get; }

    [Theory]
    [InlineData("Crux.Contracts")]
    [InlineData("Crux.Intent")]
    [InlineData("Crux.Scheduling")]
    public void The_model_uses_no_type_that_does_io(string project)
    {
        var used = CompiledAssembly.Of(project).Types.Except(["System.IO.InvalidDataException"]);

        Broken.None(
            used.Where(type => DoIo.Any(prefix => (type + ".").StartsWith(prefix, StringComparison.Ordinal))),
            $"{project} uses a type that may wait, read a clock or do IO:"
        );
        Assert.Contains(
            "BannedSymbols.txt",
            Repository.Read($"src/{project}/{project}.csproj"),
            StringComparison.Ordinal
        );
    }

    [Theory]
    [InlineData("Crux.Launcher")]
    [InlineData("Crux.Plumbing")]
    [InlineData("Crux.Contracts")]
    [InlineData("Crux.Linux")]
    public void What_runs_as_root_has_no_client_or_server_of_the_network(string project)
    {
        string[] speakers =
        [
            "System.Net.Http",
            "System.Net.Security",
            "Microsoft.AspNetCore",
            "Grpc.Net",
            "Grpc.AspNetCore",
        ];
        var used = CompiledAssembly.Of(project).Assemblies;

        Broken.None(
            used.Where(name => speakers.Any(prefix => name.StartsWith(prefix, StringComparison.Ordinal))),
            $"The launcher runs as root, and {project} would bring it this:"
        );
    }

    [Fact]
    public void Only_the_test_host_sees_the_internals_of_another_project()
    {
        var breaches =
            from file in Repository.Projects.Concat(Repository.Sources())
            where file.StartsWith("src/", StringComparison.Ordinal)
            from Match match in Grant.Matches(Repository.Read(file))
            let name = match.Groups["name"].Value
            where name != "Crux.Testing" && Repository.Exists($"src/{name}")
            select $"{file} grants them to {name}";

        Broken.None(breaches, "Make public what the other project needs, or move it down (ADR 0099):");
    }

    [Fact]
    public void Calls_of_libc_are_declared_in_one_project()
    {
        var breaches = Repository
            .Sources("src")
            .Where(file => !file.StartsWith("src/Crux.Linux/", StringComparison.Ordinal))
            .Where(file => file != "src/Crux.Listening/ThreadTime.cs")
            .Where(file => Native.IsMatch(Repository.Read(file)));

        Broken.None(breaches, "Declare it in Crux.Linux (ADR 0099):");
    }

    [Theory]
    [InlineData("Crux.Contracts")]
    [InlineData("Crux.Intent")]
    [InlineData("Crux.Scheduling")]
    [InlineData("Crux.Plumbing")]
    [InlineData("Crux.Pastiche")]
    [InlineData("Crux.Picket")]
    [InlineData("Crux.Placement")]
    [InlineData("Crux.Hordes")]
    [InlineData("Crux.Overlay")]
    [InlineData("Crux.Operations")]
    [InlineData("Crux.Cli")]
    public void No_namespaces_form_a_cycle(string project)
    {
        var edges = Repository.Sources($"src/{project}").SelectMany(EdgesOf).Distinct().ToList();
        // What is left after removing every namespace that uses nothing, again and again, is a cycle or leads into one.
        while (edges.RemoveAll(edge => !edges.Exists(next => next.From == edge.To)) > 0) { }

        Broken.None(edges.Select(edge => $"{edge.From} uses {edge.To}"), "These namespaces form a cycle:");
    }

    // A namespace sees the project's root namespace without a using directive.
    private static IEnumerable<(string From, string To)> EdgesOf(string file)
    {
        var folders = Path.GetDirectoryName(file)!.Split('/')[1..];
        var own = string.Join('.', folders);
        var used = Using.Matches(Repository.Read(file)).Select(match => match.Groups["name"].Value).Append(folders[0]);
        return used.Where(other => other != own).Select(other => (own, other));
    }
}
