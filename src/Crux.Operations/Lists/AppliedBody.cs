using Crux.Documents;
using Crux.Intent;
using Crux.Intent.Hordes;
using Crux.Intent.Lists;
using Crux.Khan;
using Crux.Khan.Model;
using Crux.Operations.Services;
using Crux.Placement;

namespace Crux.Operations.Lists;

/// <summary>Reads the signed content of an applied list, in order to use parts of it again.</summary>
internal static class AppliedBody
{
    /// <param name="keyPath">The key that will sign those parts; null for a preview, which checks no signature.</param>
    /// <exception cref="Failure">No present operator has signed it, so the node may have made it up.</exception>
    public static async Task<ListBody> ReadAsync(
        PlacementClient client,
        ListState list,
        string? keyPath,
        CancellationToken cancellationToken
    )
    {
        var node = client.Node;
        if (!SignedDocument.TryRead(list.Document.Memory, out var document))
            throw Unusable(list, "it can't be read");
        if (keyPath is not null)
        {
            var scrutiny = await node.GetScrutinyAsync(keyPath, cancellationToken);
            var roles = SignerRoles
                .Judge(node.Hordes, scrutiny, keyPath, node, "applied this list")
                .RolesIn(node.Horde, HordeRights.Deploy);
            if (
                document.FindProblem(
                    ListFormat.Kind,
                    $"{scrutiny.Claimed.Reply.Bloc}/{scrutiny.Claimed.Reply.Flock}",
                    roles
                ) is
                { } problem
            )
                throw Unusable(list, problem);
        }
        var body = ListBody.Parser.ParseFrom(document.Body.Span);
        return body.Name == list.Name && body.Horde == node.Horde
            ? body
            : throw Unusable(list, "the node shows another list under its name");
    }

    /// <summary>The artifact of an image that the list names; null if it has none of that name.</summary>
    public static ListArtifact? FindImage(ListBody body, string image) =>
        KhanList
            .Read(body.Source)
            .Services.Where(service => service.Program.Image == image)
            .Select(service => body.Artifacts.FirstOrDefault(artifact => artifact.Instance == InstanceOf(service)))
            .FirstOrDefault();

    /// <summary>Makes the list name another version of one of its services.</summary>
    public static void SetArtifact(ListBody body, ListArtifact artifact)
    {
        var instance = InstanceName.Parse(artifact.Instance);
        foreach (
            var (index, _) in body
                .Artifacts.Index()
                .Where(it => ServiceNames.ApiOf(it.Item.Instance) == instance.Api)
                .ToList()
        )
            body.Artifacts[index] = artifact;
        if (
            KhanList.Read(body.Source).Services.FirstOrDefault(it => it.Name == instance.Api) is
            { Instance: not null } statement
        )
            body.Source = KhanEditor.SetInstance(body.Source, statement, instance);
    }

    /// <summary>The name under which a list has the artifact of a service with an <c>image</c> line.</summary>
    public static string InstanceOf(Service service) => service.Instance?.ToString() ?? $"{service.Name}_0";

    private static Failure Unusable(ListState list, string problem) =>
        new(
            ExitCode.Refused,
            $"The applied list '{list.Name}' can't be used: {problem}. Apply it again from its file with 'crux apply'."
        );
}
