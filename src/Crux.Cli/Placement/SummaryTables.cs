using Crux.Cli.Text;
using Crux.Operations.Services;
using Crux.Scheduling;

namespace Crux.Cli.Placement;

/// <summary>Shows more instances than fit a few screens: a line for each service, and the instances in trouble.</summary>
internal static class SummaryTables
{
    /// <summary>Further instances in trouble are only counted.</summary>
    private const int MaxTroubled = 50;

    public static void Write(Terminal terminal, PlacementState state)
    {
        WriteServices(terminal, state);
        terminal.Out.WriteLine();
        var total = state.Total;
        terminal.Out.WriteLine($"{total.Instances} instances: {total.Serving} serving, {total.Troubled} in trouble.");
        var troubled = PlacementText
            .InOrder(state.Instances.Where(it => InstanceStates.IsTroubled(it.State)))
            .Take(MaxTroubled)
            .ToList();
        if (troubled.Count == 0)
            return;
        terminal.Out.WriteLine();
        PlacementTables.WriteInstances(terminal, troubled);
        if (total.Troubled > troubled.Count)
            terminal.Out.WriteLine($"and {total.Troubled - troubled.Count} more in trouble");
    }

    private static void WriteServices(Terminal terminal, PlacementState state)
    {
        var services = state.Services.DistinctBy(service => service.Name).ToDictionary(service => service.Name);
        var tallies = state.ServiceTallies.DistinctBy(tally => tally.Name).ToDictionary(tally => tally.Name);
        var table = new TextTable("NAME", "VERSION", "WANTED", "SERVING", "STARTING", "TROUBLE", "OUTDATED", "");
        // A node's own list, or one that was deleted, has instances but no service.
        foreach (var name in services.Keys.Union(tallies.Keys).Order(StringComparer.Ordinal))
        {
            var service = services.GetValueOrDefault(name);
            var tally = tallies.GetValueOrDefault(name) ?? new InstanceTally();
            var isShort = service is { Job: null } && tally.Serving < service.Wanted;
            table.Add(
                new Cell(name, Tone.Strong),
                service?.Instance ?? "-",
                service is null ? "-" : $"{service.Wanted}",
                new Cell($"{tally.Serving}", isShort ? Tone.Warn : Tone.Plain),
                $"{tally.Starting}",
                new Cell($"{tally.Troubled}", tally.Troubled > 0 ? Tone.Bad : Tone.Plain),
                $"{tally.Outdated}",
                Note(service, tally)
            );
        }
        table.Write(terminal);
    }

    private static string Note(ServiceState? service, InstanceTally tally) =>
        service switch
        {
            { Unplaced: > 0 } => $"{service.Unplaced} without a node",
            _ when tally.OutOfPlace > 0 => $"{tally.OutOfPlace} out of place",
            _ when tally.Limited > 0 => $"{tally.Limited} at a kernel limit",
            { RefusedChange.Length: > 0 } => "change refused",
            { Job: not null } => "job",
            { Load.Asleep: true } => LoadText.Asleep,
            { Rollout.State: not ("" or "done") } => service.Rollout.State,
            _ => "",
        };
}
