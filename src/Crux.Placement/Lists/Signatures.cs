using Crux.Machines.Flock.Authority;
using Crux.Node.Systems;
using Crux.Placement.Muster;

namespace Crux.Placement.Lists;

/// <summary>Checks documents against a flock's present operators. Each method says why one must not be obeyed, as a clause, or returns null.</summary>
internal sealed class Signatures(string flockId, Func<Id128, OperatorRole> roleOf)
{
    private const string Unsigned = "it is not signed";

    public static Signatures Of(NodeContext node) => new(node.Facts.FlockId, node.Operators.RoleOf);

    public string? CheckList(AppliedList list) => list.Problem ?? (list.Document?.Signed is { } signed ? signed.FindProblem(ListFormat.Kind, flockId, roleOf) : Unsigned);

    /// <summary>For an update or a muster record.</summary>
    public string? CheckArtifact(Document document) => document switch
    {
        { Signed: { } signed, Published: { } record } => MusterRules.FindProblem(signed, record, flockId, roleOf),
        { Signed: { } signed, Update: not null } => signed.FindProblem(ListFormat.UpdateKind, flockId, roleOf),
        _ => Unsigned,
    };

    /// <summary>For all documents of one version, with what to do.</summary>
    public string? CheckService(ListedService service) =>
        service.Sources.List is { } list && CheckList(list.List) is { } ofList ? $"nodes refuse the list '{service.List}': {ofList}. An operator must apply it again"
        : service.Sources.Artifact is { } artifact && CheckArtifact(artifact) is { } ofArtifact ? $"nodes refuse {service.Instance}: {ofArtifact}. An operator must run 'crux update {service.Name} --to {service.Instance}'"
        : service.Sources.Manifest is { } manifest && CheckManifest(manifest, service.Name) is { } ofManifest ? $"nodes refuse the manifest of {service.Name}: {ofManifest}. An operator must change it, which signs it again"
        : null;

    private string? CheckManifest(Document document, string service) => document.Manifest is { } manifest ? manifest.FindProblem(service, flockId, roleOf) : Unsigned;
}
