using Crux.Contracts.Instances;
using Crux.Khan.Model;
using Crux.Machines.Registry;

namespace Crux.Scheduling;

/// <summary>What follows from the messages between proctor and the deans.</summary>
public static class Assignments
{
    /// <summary>The words by which a refusal says that the fault is the node's own.</summary>
    public const string TakesNone = "this node takes no new instances";

    /// <summary>The most instances on one node.</summary>
    public const int MaxPerNode = 1_000;

    /// <summary>What stands for an instance's id in a <see cref="ReeveView"/>: FNV-1a over its characters.</summary>
    public static ulong HashOf(string id) =>
        id.Aggregate(14695981039346656037UL, (hash, c) => (hash ^ c) * 1099511628211UL);

    /// <summary>Active if nothing is said, and staged for a stage of a later version.</summary>
    public static TrafficStage StageOf(Traffic? traffic) =>
        (TrafficStage)(traffic?.Stage ?? 0) is var stage && Enum.IsDefined(stage) ? stage : TrafficStage.Staged;

    /// <summary>Whether two assignments reserve the same on their nodes.</summary>
    public static bool HoldsTheSameAs(this Assignment one, Assignment other) =>
        (one.CpuMillis, one.MemoryBytes, one.DiskBytes) == (other.CpuMillis, other.MemoryBytes, other.DiskBytes)
        && (one.BookedCpuMillis(), one.BookedMemoryBytes()) == (other.BookedCpuMillis(), other.BookedMemoryBytes())
        && one.FixedPorts.Equals(other.FixedPorts);

    public static int BookedCpuMillis(this Assignment it) =>
        it.HasReservedCpuMillis ? it.ReservedCpuMillis : it.CpuMillis;

    public static long BookedMemoryBytes(this Assignment it) =>
        it.HasReservedMemoryBytes ? it.ReservedMemoryBytes : it.MemoryBytes;

    /// <summary>Sets what the <c>reserve</c> lines of a program say, and returns the assignment.</summary>
    public static Assignment WithReservationsOf(this Assignment assignment, ProgramSettings program)
    {
        if (program.ReservedCpuMillis is { } millis)
            assignment.ReservedCpuMillis = millis;
        if (program.ReservedMemoryBytes is { } bytes)
            assignment.ReservedMemoryBytes = bytes;
        return assignment;
    }

    /// <summary>Whether an instance of a node's share is on its way to its first check, without any trouble so far.</summary>
    public static bool IsComing(this InstanceReport report) =>
        report is { Assignment: not null, Refusal: "" }
        && (!report.Started || report.Status is { Phase: InstancePhase.Starting, Restarts: 0 });

    /// <summary>Whether two reports differ only in when they were sent.</summary>
    public static bool SaysTheSameAs(this DeanReport report, DeanReport other) =>
        report.Instances.Equals(other.Instances) && report.HasSameRestAs(other);

    /// <summary>Whether two reports differ only in their instances, and in when they were sent.</summary>
    public static bool HasSameRestAs(this DeanReport report, DeanReport other) =>
        Equals(report.Inventory, other.Inventory)
        && report.Volumes.Equals(other.Volumes)
        && report.DiskUsers == other.DiskUsers
        && Equals(report.Moves, other.Moves)
        && report.Replicas.Equals(other.Replicas)
        && report.ReplicaProblems.Equals(other.ReplicaProblems)
        && report.OrphanedCopies.Equals(other.OrphanedCopies)
        && report.Views.Equals(other.Views)
        && report.Followed.Equals(other.Followed)
        && report.Fetched.Equals(other.Fetched)
        && report.Prepared.Equals(other.Prepared)
        && report.Surveyed.Equals(other.Surveyed)
        && (report.Epoch, report.StoreId, report.Restarted) == (other.Epoch, other.StoreId, other.Restarted);
}
