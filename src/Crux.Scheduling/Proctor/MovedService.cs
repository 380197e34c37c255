using Crux.Scheduling.Changes;
using Crux.Scheduling.Places;

namespace Crux.Scheduling.Proctor;

/// <summary>Says that a service has had to leave the node at whose port its clients know it.</summary>
internal static class MovedService
{
    /// <param name="outcome">Its places have a home.</param>
    public static Trouble Describe(ServiceOutcome outcome, Situation situation)
    {
        var (name, home) = (outcome.Name, PlaceRules.NodeOf(outcome.Places!.Home));
        var former = NameOf(home, situation);
        var ports = string.Join(", ", outcome.Plan!.Service.Program.FixedPorts);
        var present = situation.Book.InstancesOf(name) is [var newest, ..]
            ? $" It is on {NameOf(newest.Node, situation)} now."
            : "";
        var when = situation.Book.Nodes.ContainsKey(home) ? "To bring it back" : $"Once {former} has returned";
        return new()
        {
            Kind = "service-moved",
            Subject = name,
            Service = name,
            Text =
                $"{name} had to leave {former}, so port {ports} is closed there, and its container's own files have stayed behind.{present}",
            Advice =
                $"{when}, run 'crux restart {name} --back'. A plain restart keeps it where it is, and deletes those files.",
        };
    }

    private static string NameOf(NodeId node, Situation situation) =>
        situation.Book.Nodes.GetValueOrDefault(node)?.Inventory.Name
        ?? situation.Absent.FirstOrDefault(it => it.Node == node)?.Record.Name
        ?? "a lost node";
}
