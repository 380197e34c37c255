using Crux.Intent;
using Crux.Intent.Lists;
using Crux.Khan;
using Crux.Operations.Services;

namespace Crux.Operations.Lists;

/// <summary>Gives the services of a resolved list the closed network defaults: see <see cref="Confinement"/>.</summary>
internal static class ConfinedServices
{
    /// <returns>The errors that the list has only with those defaults.</returns>
    public static async Task<IReadOnlyList<KhanError>> MarkAsync(
        PlacementClient client,
        ListBody body,
        KhanList list,
        CancellationToken cancellationToken
    ) =>
        Confinement.Candidates(list, body).Any()
            ? Mark(body, list, await StoredList.FindAsync(client, body.Name, cancellationToken))
            : [];

    /// <inheritdoc cref="MarkAsync"/>
    public static IReadOnlyList<KhanError> Mark(ListBody body, KhanList list, StoredList? stored)
    {
        body.Confined.Clear();
        body.Version = ListFormat.VersionFor(body.Horde);
        Confinement.Mark(body, [.. Confinement.Candidates(list, body)], stored?.Body, stored?.Running ?? []);
        return body.Confined.Count > 0 ? KhanList.Read(body.Source, body.Horde, body.Confined).Errors : [];
    }
}
