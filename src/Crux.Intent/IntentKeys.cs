namespace Crux.Intent;

/// <summary>The keys of placement in group info.</summary>
public static class IntentKeys
{
    /// <summary>What proctor watches: placement, manifests and muster, at one revision.</summary>
    public const string All = "crux/";

    /// <summary>Followed by horde, api and instance.</summary>
    public const string Muster = "crux/muster/";

    public const string Prefix = "crux/placement/";

    /// <summary>Followed by a list's name; the value is the signed list.</summary>
    public const string Lists = Prefix + "lists/";

    /// <summary>Followed by a list's name; the value is a <see cref="ServiceTable"/>.</summary>
    public const string Tables = Prefix + "tables/";

    /// <summary>Followed by a list's name; the value is a <see cref="ListHistory"/>.</summary>
    public const string Histories = Prefix + "histories/";

    /// <summary>Written with every list, so that two lists that conflict can't be applied at the same time.</summary>
    public const string ListsLock = Prefix + "lists-lock";

    /// <summary>Followed by a node's id; the value is its name.</summary>
    public const string Drains = Prefix + "drains/";

    /// <summary>Followed by a service's name. Instances assigned before the key's revision are replaced.</summary>
    /// <remarks>A value that is not empty asks for the node in <see cref="PlaceRecord.Home"/>.</remarks>
    public const string Restarts = Prefix + "restarts/";

    /// <summary>Followed by a service's name; the value is a signed <see cref="UpdateBody"/>.</summary>
    public const string Updates = Prefix + "updates/";

    /// <summary>Followed by a service's name; the value is a <see cref="RolloutRecord"/>.</summary>
    public const string Rollouts = Prefix + "rollouts/";

    /// <summary>Followed by the name of a service that no list runs; the value is a <see cref="RevertRecord"/>.</summary>
    public const string Reverts = Prefix + "reverts/";

    /// <summary>Followed by a service's name; the value is a <see cref="CountRecord"/>.</summary>
    public const string Counts = Prefix + "counts/";

    /// <summary>Followed by a service's name; the value is a <see cref="PlaceRecord"/>.</summary>
    public const string Places = Prefix + "places/";

    /// <summary>Followed by a job's name; the value is a <see cref="JobRecord"/>.</summary>
    public const string Jobs = Prefix + "jobs/";

    /// <summary>Followed by a job's name. A run begins after each new revision of the key.</summary>
    public const string JobRequests = Prefix + "job-requests/";

    /// <summary>Followed by a volume's id; the value is a <see cref="VolumeBinding"/>.</summary>
    public const string Volumes = Prefix + "volumes/";

    /// <summary>Followed by a list's name; the value is a <see cref="Intent.ListVolumes"/>.</summary>
    public const string ListVolumes = Prefix + "list-volumes/";

    /// <summary>Followed by an id like a volume's; the value is a <see cref="VolumeBinding"/> with a path.</summary>
    public const string Mounts = Prefix + "mounts/";

    /// <summary>Followed by the name of a service that no list runs; the value is a <see cref="LastImage"/>.</summary>
    public const string LastImages = Prefix + "last-images/";

    /// <summary>Followed by an api and an index, as in <c>db1.0</c>; the value is a <see cref="VolumeMove"/>.</summary>
    public const string Moves = Prefix + "moves/";

    /// <summary>Followed by an api and an index; the value is a <see cref="ReplicaSet"/>.</summary>
    public const string Replicas = Prefix + "replicas/";

    /// <summary>Written with each of proctor's changes to rollouts, jobs and volumes, so that a delayed one fails.</summary>
    public const string RolloutsLock = Prefix + "rollouts-lock";

    /// <summary>Followed by a hash: proctor's copy of a signed document that a rollout needs.</summary>
    public const string Documents = Prefix + "documents/";

    /// <summary>Followed by a service's name; the value is an <see cref="EnvoyRecord"/>.</summary>
    public const string Envoys = Prefix + "envoys/";

    /// <summary>Followed by a service's name. It exists until the changes that skip the envoy are done; a value that is not empty limits them to moves.</summary>
    public const string Forced = Prefix + "forced/";

    /// <summary>Exists while a rebalance is asked for.</summary>
    public const string Rebalance = Prefix + "rebalance";

    /// <summary>The current proctor's epoch, in decimal digits.</summary>
    public const string Epoch = Prefix + "epoch";

    /// <summary>A <see cref="ProctorRecord"/>.</summary>
    public const string Proctor = Prefix + "proctor";

    /// <summary>Followed by a node's id; the value is an <see cref="ExpectedNode"/>.</summary>
    public const string Nodes = Prefix + "nodes/";

    /// <summary>A <see cref="HoldRecord"/> while proctor waits for missing nodes.</summary>
    public const string NodeHold = Prefix + "holds/nodes";

    /// <summary>A <see cref="HoldRecord"/> while an operator has yet to compare the store with what runs.</summary>
    public const string StoreHold = Prefix + "holds/store";

    /// <summary>Followed by any name; the value is a <see cref="StopOrder"/>.</summary>
    public const string StopOrders = Prefix + "stop-orders/";

    /// <summary>Space that proctor gives up when the store is full. It is outside <see cref="Prefix"/>, so commands don't read it.</summary>
    public const string Reserve = "crux/proctor-reserve";

    /// <summary>A key up to its last slash, and the rest.</summary>
    public static (string Folder, string Name) Split(string key)
    {
        var end = key.LastIndexOf('/') + 1;
        return (key[..end], key[end..]);
    }
}
