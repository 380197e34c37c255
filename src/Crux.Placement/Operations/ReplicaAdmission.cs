using Crux.Intent.Lists;
using Crux.Intent.Snapshots;
using Crux.Scheduling;

namespace Crux.Placement.Operations;

/// <summary>Asks proctor whether the nodes can keep the second copies that a list asks for.</summary>
internal sealed class ReplicaAdmission(ProctorQueries queries)
{
    /// <summary>Returns warnings.</summary>
    /// <exception cref="Grpc.Core.RpcException">They can't, or proctor does not answer.</exception>
    public async Task<IEnumerable<string>> AdmitAsync(
        IntentSnapshot intent,
        ListChange change,
        CancellationToken cancellationToken
    )
    {
        var list = change.List!;
        // An update of a program needs no answer, so it works while proctor is starting.
        if (!DemandsOf(list).Except(DemandsOf(intent.Lists.GetValueOrDefault(list.Name))).Any())
            return [];
        var request = new PreviewRequest
        {
            List = list.Body,
            ListManifests = { change.Manifests.Select(Document.BytesOf) },
        };
        var preview = await queries.PreviewCurrentAsync(request, cancellationToken);
        // The others are those of ChangeRules, which the caller has judged.
        var objections = preview
            .Objections.Where(it => it is { Service: "", Flag: "" })
            .Select(it => new Objection("", it.Text));
        return Objection.FindRefusal(objections, flags: []) is { } refusal
            ? throw PlacementFault.WouldStop(refusal)
            : preview.CopyWarnings;
    }

    // Each volume of a service that has two copies, with the rules for that service's nodes.
    private static IEnumerable<(string Service, string Volume, string Rules)> DemandsOf(AppliedList? list) =>
        from service in list?.Services ?? []
        where list!.WithReplicas.Contains(service.Name)
        let rules = string.Join('\n', service.Statement.Where.Select(set => set.Text))
        from volume in service.Statement.Program.AllVolumes.Select(it => it.Name).DefaultIfEmpty("")
        select (service.Name, volume, rules);
}
