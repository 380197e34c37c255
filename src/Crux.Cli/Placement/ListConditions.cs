using System.CommandLine;
using System.Security.Cryptography;
using Crux.Intent;
using Crux.Placement;
using Google.Protobuf;

namespace Crux.Cli.Placement;

/// <summary><c>--if-revision</c> and <c>--if-plan</c>, with which a command changes a list only if it is still what was looked at.</summary>
internal static class ListConditions
{
    private const string RevisionName = "--if-revision",
        PlanName = "--if-plan";
    private const int IdBytes = 12;

    public static Option<long?> Revision =>
        new(RevisionName) { Description = "Only if the applied list has this revision; 0 for no list", HelpName = "N" };

    public static Option<string?> Plan =>
        UnsetVariable.Refuse(
            new Option<string?>(PlanName)
            {
                Description = "Only if nothing has changed since the plan with this planId in its JSON",
                HelpName = "ID",
            }
        );

    public static bool NamesPlan(CommandRun run) => ValueOf<string?>(run, PlanName) is not null;

    /// <summary>Stands for a list with what it resolved to, and for the applied list that it was compared with.</summary>
    public static string PlanIdOf(ListBody body, ListState? applied)
    {
        // A preview fetches no layers. The checksum of an image covers them.
        var resolved = body.Clone();
        foreach (var artifact in resolved.Artifacts)
            artifact.Layers.Clear();
        var before = new ListState { Revision = applied?.Revision ?? 0, Instances = { applied?.Instances ?? [] } };
        return Convert.ToHexStringLower(
            SHA256.HashData([.. before.ToByteArray(), .. resolved.ToByteArray()])[..IdBytes]
        );
    }

    /// <summary>Returns the revision on which the node must insist; null without a condition.</summary>
    /// <param name="body">Null for a deletion.</param>
    /// <exception cref="Failure">A condition does not hold.</exception>
    public static async Task<long?> DemandAsync(
        PlacementClient client,
        string name,
        ListBody? body,
        CancellationToken cancellationToken
    ) =>
        ValueOf<long?>(client.Run, RevisionName) is not null || NamesPlan(client.Run)
            ? Demand(client.Run, name, body, (await client.GetListsAsync(name, cancellationToken)).FirstOrDefault())
            : null;

    /// <summary>The same with the applied list at hand.</summary>
    public static long Demand(CommandRun run, string name, ListBody? body, ListState? applied)
    {
        var revision = applied?.Revision ?? 0;
        if (ValueOf<long?>(run, RevisionName) is { } wanted && wanted != revision)
            throw new Failure(
                ExitCode.No,
                $"The list '{name}' has revision {revision}, not {wanted}; nothing was changed. See 'crux lists {name}'."
            );
        if (ValueOf<string?>(run, PlanName) is { } plan && plan != PlanIdOf(body!, applied))
            throw new Failure(
                ExitCode.No,
                $"The list '{name}' or a version that it runs has changed since the plan; nothing was changed. Run the plan again."
            );
        return revision;
    }

    private static T? ValueOf<T>(CommandRun run, string name) =>
        run.Parsed.CommandResult.Command.Options.FirstOrDefault(it => it.Name == name) is Option<T> option
            ? run.Parsed.GetValue(option)
            : default;
}
