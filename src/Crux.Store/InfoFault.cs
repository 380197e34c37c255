namespace Crux.Store;

/// <summary>Why a call to group info failed.</summary>
public enum InfoFault
{
    /// <summary>The flock is not sealed yet, so it has no store.</summary>
    NotCreated,

    /// <summary>No majority of the keepers answered. Nothing was written.</summary>
    Unavailable,

    /// <summary>A write was sent and no answer came. It may or may not have happened.</summary>
    Indeterminate,

    /// <summary>A watch asked for changes that are no longer kept.</summary>
    Compacted,

    /// <summary>A key, a value or a transaction is malformed or over a limit.</summary>
    Refused,
}
