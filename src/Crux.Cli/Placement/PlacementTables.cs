using Crux.Cli.Text;
using Crux.Contracts.Instances;
using Crux.Operations;
using Crux.Operations.Services;
using Crux.Scheduling;

namespace Crux.Cli.Placement;

/// <summary>Writes instances to a terminal.</summary>
internal static class PlacementTables
{
    private const int MaxOutputLines = 20;

    /// <param name="asleep">Services that get a line although they have no instance.</param>
    public static void WriteInstances(
        Terminal terminal,
        IEnumerable<InstanceState> instances,
        IEnumerable<ServiceState>? asleep = null
    )
    {
        var ordered = PlacementText.InOrder(instances).ToList();
        var hasAddresses = ordered.Exists(instance => instance.Status.Address.Length > 0);
        string[] addressHead = hasAddresses ? ["ADDRESS"] : [];
        var table = new TextTable(["NAME", "VERSION", "NODE", "STATE", "PID", .. addressHead, "PORTS", "RESTARTS", ""]);
        foreach (var instance in ordered)
        {
            var status = instance.Status;
            var tone = instance.State switch
            {
                InstanceStates.Serving => Tone.Good,
                InstanceStates.Backoff or InstanceStates.Failed => Tone.Bad,
                InstanceStates.Stopped => Tone.Faint,
                _ => Tone.Warn,
            };
            var ports = InstanceJson
                .EndpointsOf(instance)
                .Select(port => $"{port.Key}={port.Value}")
                .DefaultIfEmpty("-");
            Cell[] address = hasAddresses ? [status.Address.Length > 0 ? status.Address : "-"] : [];
            table.Add([
                new Cell(PlacementText.Label(instance), Tone.Strong),
                status.Instance,
                instance.Node,
                new Cell(instance.State, tone),
                status.Pid == 0 ? "-" : $"{status.Pid}",
                .. address,
                string.Join(',', ports),
                $"{status.Restarts}",
                Note(instance),
            ]);
        }
        foreach (var service in asleep ?? [])
        {
            Cell[] address = hasAddresses ? ["-"] : [];
            var since = service.Load.Decisions is [var last, ..] ? $"since {Words.At(last.UnixMs)}" : "";
            table.Add([
                new Cell(service.Name, Tone.Strong),
                service.Instance,
                "-",
                new Cell(LoadText.Asleep, Tone.Faint),
                "-",
                .. address,
                "-",
                "-",
                since,
            ]);
        }
        table.Write(terminal);
    }

    /// <summary>How an instance's process last ended, and what it wrote before.</summary>
    public static void WriteLastExit(TextWriter to, InstanceState instance)
    {
        var lines = instance.Status.LastOutput.Split('\n', StringSplitOptions.RemoveEmptyEntries);
        to.WriteLine(
            new Cell(
                $"{PlacementText.Label(instance)} on {instance.Node} last ended with: {instance.Status.LastExit}. {(lines.Length > 0 ? "Its last output:" : "It printed nothing.")}"
            ).Text
        );
        foreach (var line in lines.TakeLast(MaxOutputLines))
            to.WriteLine($"  | {Words.Printable(line)}");
    }

    private static string Note(InstanceState instance)
    {
        var actions = instance
            .Status.KernelActions.Where(action => action.Recent)
            .Select(action => KernelText.Brief(action.Kind));
        return string.Join("; ", actions.Prepend(StateNote(instance)).Where(note => note.Length > 0));
    }

    private static string StateNote(InstanceState instance) =>
        instance switch
        {
            { State: InstanceStates.Unknown } => "its node is away",
            { State: InstanceStates.Serving, OutOfPlace.Length: > 0 } => "out of place",
            { State: InstanceStates.Serving, Stage: "trial" } => "on trial",
            { State: InstanceStates.Serving } => instance.Outdated ? "to be replaced or stopped" : "",
            { Status.Reason.Length: > 0 } => instance.Status.Reason,
            _ => instance.Status.LastExit,
        };
}
