using System.Security.Cryptography;
using Crux.Intent;
using Crux.Operations.Services;
using Crux.Placement;
using Google.Protobuf;

namespace Crux.Operations.Lists;

/// <summary><c>--if-revision</c> and <c>--if-plan</c>, with which an operation changes a list only if it is still what was looked at.</summary>
public sealed record ListConditions(long? Revision = null, string? PlanId = null)
{
    private const int IdBytes = 12;

    /// <summary>Stands for a list with what it resolved to, and for the applied list that it was compared with.</summary>
    public static string PlanIdOf(ListBody body, ListState? applied)
    {
        // A preview fetches no layers. The checksum of an image covers them.
        var resolved = body.Clone();
        foreach (var artifact in resolved.Artifacts)
            artifact.Layers.Clear();
        resolved.Origins.Clear();
        var before = new ListState { Revision = applied?.Revision ?? 0, Instances = { applied?.Instances ?? [] } };
        return Convert.ToHexStringLower(
            SHA256.HashData([.. before.ToByteArray(), .. resolved.ToByteArray()])[..IdBytes]
        );
    }

    /// <summary>Returns the revision on which the node must insist; null without a condition.</summary>
    /// <param name="body">Null for a deletion.</param>
    /// <exception cref="Failure">A condition does not hold.</exception>
    public async Task<long?> DemandAsync(
        PlacementClient client,
        string name,
        ListBody? body,
        CancellationToken cancellationToken
    ) =>
        Revision is not null || PlanId is not null
            ? Demand(name, body, (await client.GetListsAsync(name, cancellationToken)).FirstOrDefault())
            : null;

    /// <summary>The same with the applied list at hand.</summary>
    public long Demand(string name, ListBody? body, ListState? applied)
    {
        var revision = applied?.Revision ?? 0;
        if (Revision is { } wanted && wanted != revision)
            throw new Failure(
                ExitCode.No,
                $"The list '{name}' has revision {revision}, not {wanted}; nothing was changed. See 'crux lists {name}'."
            );
        if (PlanId is { } plan && plan != PlanIdOf(body!, applied))
            throw new Failure(
                ExitCode.No,
                $"The list '{name}' or a version that it runs has changed since the plan; nothing was changed. Run the plan again."
            );
        return revision;
    }
}
