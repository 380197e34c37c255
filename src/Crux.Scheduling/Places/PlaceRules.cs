using Crux.Intent;
using Crux.Intent.Snapshots;
using Crux.Khan.Model;
using Crux.Scheduling.Holds;

namespace Crux.Scheduling.Places;

/// <summary>Says which services get the rules of a single machine. Those are the containers with <c>like docker</c>.</summary>
public static class PlaceRules
{
    public const uint Version = 1;

    /// <summary>How long a single instance waits for a silent node. It covers a pulled cable and a quick reboot.</summary>
    public static readonly TimeSpan SilenceWait = TimeSpan.FromSeconds(30);

    /// <summary>How long one with a fixed port waits for a node that has said goodbye.</summary>
    public static readonly TimeSpan ShutdownWait = TimeSpan.FromMinutes(5);

    /// <summary>The value of a key in <see cref="IntentKeys.Restarts"/> that asks for the former node.</summary>
    public static byte[] BackRequest => [.. "back"u8];

    /// <summary>Whether its results and its containers' files outlast its instances.</summary>
    public static bool IsRecorded(Service service) => service.Program is { IsJob: false, Container.IsLikeDocker: true };

    /// <summary>Whether it waits for a silent node before it starts elsewhere.</summary>
    /// <remarks>Storage and a lease have stricter rules of their own, which also say when the wait may end.</remarks>
    public static bool AwaitsNode(Service service) =>
        IsRecorded(service)
        && service is { IsSingle: true, Program: { HasStorage: false, NamedVolumes.Count: 0, IsExclusive: false } }
        && service.Program.Beside is null
        && (service.Program.IsStopFirst || service.Program.FixedPorts.Any());

    /// <summary>Whether a restart gives the new instance the old one's files. The old one must stop first then.</summary>
    public static bool RestartsInPlace(Service service) =>
        IsRecorded(service) && service.Program is { IsStartFirst: false, Container.IsReadOnly: false };

    /// <summary>When an instance that may still run on an absent node starts elsewhere.</summary>
    public static Instant EndOfWait(Service service, InstancePlace place, Absence absence, IntentSnapshot intent)
    {
        // A worker can do its work anywhere, but clients know a port by the address of its node.
        var isExpectedBack = absence.Record.ShutDown && service.Program.FixedPorts.Any();
        var isAskedToLeave =
            intent.Drains.ContainsKey(absence.Node) || intent.HasRestarted(service.Name, place.Restart);
        return absence.SilentSince + (isExpectedBack && !isAskedToLeave ? ShutdownWait : SilenceWait);
    }

    /// <summary>The former place to which an operator has asked a service to return; null if there is no such request.</summary>
    public static InstancePlace? FindWayBack(string service, PlaceRecord? record, IntentSnapshot intent) =>
        record?.Home is { } home
        && intent.HasRestarted(service, home.Restart)
        && intent.Entries.GetValueOrDefault(IntentKeys.Restarts + service) is { Value.Length: > 0 }
            ? home
            : null;

    /// <summary>Why a service can't return to its former node now; null if it can.</summary>
    public static string? FindBackRefusal(string service, IntentSnapshot intent, Func<NodeId, bool> isAlive)
    {
        if (intent.Places.GetValueOrDefault(service)?.Home is not { } home)
            return $"{service} has not had to leave a node, so nothing was changed. Leave out --back.";
        var node = NodeOf(home);
        var name = intent.Nodes.GetValueOrDefault(node)?.Name ?? "Its former node";
        if (!isAlive(node))
            return $"{name} is still away, so nothing was changed. Try again when it has returned.";
        return intent.Drains.ContainsKey(node)
            ? $"{name} is drained, so nothing was changed. First run 'crux node undrain {name}'."
            : null;
    }

    public static NodeId NodeOf(InstancePlace place) =>
        place.NodeId.Length == NodeId.SizeBytes ? NodeId.Read(place.NodeId.Span) : default;
}
