using Crux.Intent;
using Crux.Intent.Lists;
using Crux.Khan.Model;
using Crux.Khan.Planning;
using Crux.Scheduling.Volumes;

namespace Crux.Scheduling.Changes;

/// <summary>Chooses the node of a one-off command, and the instance that it stands for. It does no IO, and reserves nothing.</summary>
/// <param name="index">Null for any.</param>
/// <param name="node">A name or an id; empty for any.</param>
public sealed class OneOffChoice(Situation situation, int? index, string node)
{
    /// <summary>Where the service has its storage, or else an instance, or else where it would get its first one.</summary>
    /// <exception cref="RefusalException">There is no such service, or no node for it.</exception>
    public Slot Choose(string name)
    {
        if (situation.Catalog.Services.GetValueOrDefault(name)?.Effective is not { } service)
            throw new RefusalException($"No applied list runs '{name}'. 'crux lists' shows what they run.");
        var input = situation.InputFor(service);
        if (FindCutover(service) is { } move)
            throw new RefusalException($"The volumes of {name} are switching to {move.To}. Try again in a moment.");

        // Any other node would have no data, or an old copy.
        var homes = input.Bound.Where(it => IsAsked(it.Slot)).OrderBy(it => it.Slot.Index).ToList();
        if (homes is [var (_, rule), ..])
        {
            return homes.Select(it => it.Slot).Where(IsReachable).ToList() is [var home, ..]
                ? home
                : throw Unreachable(name, rule);
        }

        if (input.Home is { } named && !(named.Node is { } holder && IsReachable(holder)))
            throw Unreachable(name, named.Rule);

        var present = input.Present.Where(IsAsked).Where(slot => slot.Node == (input.Home?.Node ?? slot.Node));
        if (present.Where(IsReachable).OrderBy(slot => slot.Index).ToList() is [var first, ..])
            return first;
        if (index > 0)
            throw new RefusalException($"There is no instance {name}.{index} {Where}. See 'crux ps {name}'.");
        return input.Home?.Node is { } only ? new(name, 0, only) : Plan(service, input);
    }

    private string Where => node.Length > 0 ? $"on {node}" : "now";

    // A command that began now would hold up the last pass, while the service's instances are stopped.
    private VolumeMove? FindCutover(ListedService service) =>
        situation.VolumesOf(service.Name).Moves.FindCutover(index ?? 0)
        ?? (new NamedVolumeBook(service, situation.Storage).Move is { Phase: MovePhase.Cutover } move ? move : null);

    private RefusalException Unreachable(string name, string rule) =>
        new(
            $"{name} can't run {Where}: {rule}. {(node.Length > 0 ? "Leave out --node, or see" : "See")} 'crux members'."
        );

    private bool IsAsked(Slot slot) => index is null || slot.Index == index;

    private bool IsReachable(Slot slot) => IsReachable(slot.Node);

    private bool IsReachable(NodeId id) =>
        situation.Book.Nodes.GetValueOrDefault(id) is { AwaySince: null } record
        && (node.Length == 0 || node == record.Inventory.Name || node == id.ToString());

    private Slot Plan(ListedService service, ServiceInput input)
    {
        var program = input.Service.Program;
        var one = input.Service with
        {
            On = null,
            Where = service.Statement.On is { } set ? [.. input.Service.Where, set] : input.Service.Where,
            Count = new Count.Number(1),
            Min = 1,
            Max = 1,
            // It binds no port.
            Program = program with
            {
                Ports = [],
                Network = program.Network with { Ports = [] },
            },
        };
        var nodes = situation.PlanNodes().FindAll(it => IsReachable(it.Id));
        if (nodes.Count == 0)
            throw new RefusalException(
                $"No node is reachable{(node.Length > 0 ? $" as '{node}'" : "")}. See 'crux members'."
            );
        var plan = situation.NewTable(nodes).Plan(input with { Service = one, Present = [] });
        var rules = plan.Rules.Where(rule => rule.Removed > 0).Select(rule => rule.Rule.TrimEnd('.'));
        return plan.Slots is [var slot, ..]
            ? slot
            : throw new RefusalException(
                $"{service.Name} can't run {Where}: {string.Join("; ", rules)}. See 'crux why {service.Name}'."
            );
    }
}
