namespace Crux.Scheduling.Replication;

/// <summary>What a node does to its copy. Any of these may fail, and is then decided again.</summary>
public enum ReplicaCommand
{
    /// <summary>Makes an empty copy.</summary>
    Create,

    /// <summary>Takes the copy down and sets it aside. It deletes nothing.</summary>
    Retire,

    Attach,

    /// <summary>It fails without a disk.</summary>
    Connect,

    /// <summary>The same. If both copies have changed, this one takes the other's data.</summary>
    ConnectDiscarding,

    Disconnect,

    /// <summary>Makes another copy the peer.</summary>
    ChangePeer,

    /// <summary>Declares two new copies equal.</summary>
    SkipFirstResync,

    /// <summary>Lets DRBD's fence handler answer that the peer is outdated. That ends a freeze.</summary>
    Permit,

    Revoke,

    Promote,

    /// <summary>Promotes a copy that is not up to date.</summary>
    ForcePromote,

    Demote,

    Open,

    /// <summary>Stops the instances with their usual grace.</summary>
    Close,

    /// <summary>Closes by killing the instances.</summary>
    Kill,

    /// <summary>Ends a freeze without a permit. DRBD then completes the pending writes as successes.</summary>
    Thaw,
}
