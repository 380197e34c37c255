namespace Crux.Placement.Lists;

/// <summary>The keys of placement in group info.</summary>
internal static class IntentKeys
{
    public const string Prefix = "crux/placement/";

    /// <summary>Followed by a list's name; the value is the signed list.</summary>
    public const string Lists = Prefix + "lists/";

    /// <summary>Written with every list, so that two lists that conflict can't be applied at the same time.</summary>
    public const string ListsLock = Prefix + "lists-lock";

    /// <summary>Followed by a node's id; the value is its name.</summary>
    public const string Drains = Prefix + "drains/";

    /// <summary>Followed by a service's name. Instances assigned before the key's revision are replaced.</summary>
    public const string Restarts = Prefix + "restarts/";

    /// <summary>Exists while a rebalance is asked for.</summary>
    public const string Rebalance = Prefix + "rebalance";

    /// <summary>The current proctor's epoch, in decimal digits.</summary>
    public const string Epoch = Prefix + "epoch";
}
