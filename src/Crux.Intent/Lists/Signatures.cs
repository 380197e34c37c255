using Crux.Intent.Hordes;
using Crux.Intent.Muster;
using Crux.Machines.Flock.Authority;

namespace Crux.Intent.Lists;

/// <summary>Checks documents against a flock's present operators. Each method says why one must not be obeyed, as a clause, or returns null.</summary>
public sealed class Signatures(string flockId, Func<Id128, OperatorRole> roleOf, HordeBook? book = null)
{
    private const string Unsigned = "it is not signed";

    /// <summary>The node that checks.</summary>
    public NodeId Self { get; init; }

    /// <summary>Without a book, nothing of a horde is obeyed.</summary>
    public HordeAuthority Hordes { get; } = new(book ?? HordeBook.Empty, flockId, roleOf);

    public Signatures With(HordeBook hordes) => new(flockId, roleOf, hordes) { Self = Self };

    /// <summary>Empty for the flock's own group.</summary>
    public string HordeOf(MusterRecord record) => MusterRules.HordeOf(record, flockId);

    public string? CheckList(AppliedList list) =>
        list.Problem
        ?? Hordes.FindProblem(list.Body.Horde)
        ?? (
            list.Document is { } document
                ? document.FindProblem(ListFormat.Kind, flockId, DeployersOf(list.Name))
                : Unsigned
        );

    /// <param name="list">The full name of the list that the document comes with.</param>
    public string? CheckNetworks(Document document, string list) =>
        document.FindProblem(NetworksFormat.Kind, flockId, DeployersOf(list));

    /// <summary>For an update or a muster record.</summary>
    public string? CheckArtifact(Document document) =>
        document switch
        {
            { Signed: { } signed, Published: { } record } => MusterRules.FindProblem(
                signed,
                record,
                flockId,
                Hordes.RolesIn(HordeOf(record), HordeRights.Publish)
            ),
            { Update: { } update } => document.FindProblem(
                ListFormat.UpdateKind,
                flockId,
                DeployersOf(update.Artifact.Instance)
            ),
            _ => Unsigned,
        };

    /// <param name="service">The full name of the service that it must be for.</param>
    public string? CheckManifest(Document document, string service) =>
        document.Manifest is { } manifest ? manifest.FindProblem(service, flockId, DeployersOf(service)) : Unsigned;

    /// <summary>For all documents of one version, with what to do.</summary>
    public string? CheckService(ListedService service)
    {
        var sources = service.Sources;
        if (sources.List is { } list && CheckList(list.List) is { } ofList)
            return $"nodes refuse the list '{service.List}': {ofList}. An operator must apply it again";
        if (sources.Networks is { } networks && CheckNetworks(networks, service.List) is { } ofNetworks)
            return $"nodes refuse the networks of the list '{service.List}': {ofNetworks}. An operator must apply it again";
        if (sources.Artifact is { } artifact && CheckArtifactOf(service, artifact) is { } ofArtifact)
        {
            var update = $"crux update {service.Name} --to {service.Instance}";
            return $"nodes refuse {service.Instance}: {ofArtifact}. An operator must run '{update}'";
        }
        if (sources.Manifest is { } manifest && CheckManifest(manifest, service.Name) is { } ofManifest)
            return RefusalOfManifest(service.Name, ofManifest);
        return sources.Shared.Select(CheckShared).FirstOrDefault(problem => problem is not null);
    }

    private static string RefusalOfManifest(string owner, string problem) =>
        $"nodes refuse the manifest of {owner}: {problem}. An operator must change it, which signs it again";

    // Another horde's publisher must not choose what this one runs.
    private string? CheckArtifactOf(ListedService service, Document artifact) =>
        artifact.Published is { } record && HordeOf(record) != service.Horde
            ? "it was published in another horde"
            : CheckArtifact(artifact);

    private string? CheckShared(Document document) =>
        document.Manifest!.App is var owner && CheckManifest(document, owner) is { } problem
            ? RefusalOfManifest(owner, problem)
            : null;

    private Func<Id128, OperatorRole> DeployersOf(string fullName) =>
        Hordes.RolesIn(HordeNames.HordeOf(fullName), HordeRights.Deploy);
}
