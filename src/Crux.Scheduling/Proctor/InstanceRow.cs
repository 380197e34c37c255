using Crux.Contracts.Instances;
using Crux.Intent;
using Crux.Scheduling.Nodes;

namespace Crux.Scheduling.Proctor;

/// <summary>One instance of a snapshot. It can be filtered, ordered and counted without building its message.</summary>
/// <param name="Outcome">Null for an instance of a node's own list, and if proctor has not stepped its service.</param>
internal readonly record struct InstanceRow(InstanceRecord Record, NodeRecord Node, ServiceOutcome? Outcome)
{
    public string Name => Record.Service.Length > 0 ? Record.Service : ServiceNames.ApiOf(Instance);

    public string Instance =>
        Record.Report?.Status.Instance ?? Outcome?.Versions?.Effective?.Instance ?? Record.Service;

    public int Index => Record.Report?.Status.Index ?? Record.Assignment!.Index;

    public string List =>
        Outcome?.Versions?.Effective?.List
        ?? Record.Origin?.List
        ?? (IsLocal ? InstanceStates.LocalList : AssignedList);

    public string State =>
        Node.AwaySince is null || Record.HasExited ? InstanceStates.Of(Record.Report) : InstanceStates.Unknown;

    public InstanceFacts Facts =>
        new(Name, Node.Inventory.Name, State, IsOutdated, OutOfPlace.Length > 0, Outcome?.Job is not null)
        {
            IsLimited =
                Record.Report?.Status.KernelActions is { Count: > 0 } actions && actions.Any(action => action.Recent),
        };

    private bool IsLocal => Record.Report is { Local: true };

    private string AssignedList => (Record.Report is { } report ? report.Assignment : Record.Assignment)?.List ?? "";

    private bool IsOutdated => !IsLocal && (Record.Assignment is null || Outcome?.Outdated.Contains(Record.Id) == true);

    private string OutOfPlace => Outcome?.OutOfPlace.GetValueOrDefault(Record.Id) ?? "";

    /// <summary>The order of one service's instances in <c>crux ps</c>.</summary>
    public static int Compare(InstanceRow left, InstanceRow right)
    {
        var order = left.Index.CompareTo(right.Index);
        if (order == 0)
            order = InstanceName.CompareVersions(left.Node.Inventory.Name, right.Node.Inventory.Name);
        if (order == 0)
            order = (left.Record.Report?.Status.StartedUnixMs ?? 0).CompareTo(
                right.Record.Report?.Status.StartedUnixMs ?? 0
            );
        return order != 0 ? order : string.CompareOrdinal(left.Record.Id, right.Record.Id);
    }

    public InstanceState Describe()
    {
        var report = Record.Report
            ?? new InstanceReport
            {
                Assignment = Record.Assignment,
                Status = new InstanceStatus
                {
                    Id = Record.Id,
                    Index = Index,
                    Instance = Instance,
                },
            };
        var instance = InstanceStates.Describe(Node.Id, Node.Inventory, report);
        instance.State = State;
        instance.List = List;
        instance.Outdated = IsOutdated;
        instance.OutOfPlace = OutOfPlace;
        instance.Movable = Outcome?.Movable.Contains(Record.Id) == true;
        return instance;
    }
}
