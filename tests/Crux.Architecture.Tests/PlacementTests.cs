using System.Text.RegularExpressions;

namespace Crux.Architecture.Tests;

/// <summary>The projects of placement: their decisions do no IO, and their namespaces refer one way.</summary>
public sealed partial class PlacementTests
{
    private static readonly string[] Projects = ["Crux.Intent", "Crux.Scheduling", "Crux.Placement", "Crux.Hordes", "Crux.Overlay"];

    private static readonly string[] DoIo =
    [
        "System.IO.", "System.Net.Sockets.", "System.Net.Http.", "System.Threading.", "System.Diagnostics.Process", "System.Console.",
        "System.Diagnostics.Stopwatch.", "System.TimeProvider.", "System.Random.", "Microsoft.", "Grpc.",
        "Crux.Node.", "Crux.Services.", "Crux.Store.", "Crux.Pastiche.", "Crux.Picket.",
    ];

    /// <summary>Values and pure functions in those namespaces. Generated messages are allowed too.</summary>
    private static readonly string[] Values =
    [
        "System.IO.InvalidDataException", "Crux.Node.Systems.SignedDocument", "Crux.Node.Security.OperatorKey",
        "Crux.Store.InfoBatch", "Crux.Store.InfoCondition", "Crux.Store.InfoEntry", "Crux.Store.InfoListing", "Crux.Store.InfoTransaction",
        "Crux.Store.InfoWrite", "Crux.Store.Manifests.Manifest", "Crux.Store.Recovery.RestoreOrders",
        "Crux.Store.Wire.Backup", "Crux.Store.Wire.Item",
        "Crux.Pastiche.Checksum", "Crux.Pastiche.ReleasedFiles", "Crux.Pastiche.Archives.ArtifactTree",
        "Crux.Picket.SpecPaths", "Crux.Picket.InstanceReflection", "Crux.Picket.VolumeId", "Crux.Picket.Kernel.KernelText", "Crux.Picket.Containers.NodeNeeds",
    ];

    [GeneratedRegex(@"^using (?:static )?(?<name>Crux\.[\w.]+);", RegexOptions.Multiline | RegexOptions.ExplicitCapture)]
    private static partial Regex Using { get; }

    [GeneratedRegex(@"^(?:message|enum) (?<name>\w+)", RegexOptions.Multiline | RegexOptions.ExplicitCapture)]
    private static partial Regex Message { get; }

    [Theory]
    [InlineData("Crux.Intent")]
    [InlineData("Crux.Scheduling")]
    public void Intent_and_scheduling_use_no_type_that_does_io(string project)
    {
        var messages = Message.Matches(Repository.Read("src/Crux.Picket/instance.proto")).Select(it => $"Crux.Picket.{it.Groups["name"]}");
        var used = CompiledAssembly.Of(project).Types.Except(Values).Except(messages);

        Broken.None(
            used.Where(type => DoIo.Any(prefix => (type + ".").StartsWith(prefix, StringComparison.Ordinal))),
            $"{project} uses a type that may wait, read a clock or do IO:");
        Assert.Contains("BannedSymbols.txt", Repository.Read($"src/{project}/{project}.csproj"), StringComparison.Ordinal);
    }

    [Fact]
    public void No_namespaces_of_placement_form_a_cycle()
    {
        var edges = Repository.Sources([.. Projects.Select(project => $"src/{project}")]).SelectMany(EdgesOf).Distinct().ToList();

        // What is left after removing every namespace that uses nothing, again and again, is a cycle or leads into one.
        while (edges.RemoveAll(edge => !edges.Exists(next => next.From == edge.To)) > 0)
        {
        }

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
