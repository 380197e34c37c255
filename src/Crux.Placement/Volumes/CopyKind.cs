namespace Crux.Placement.Volumes;

/// <summary>What one run of rsync is for.</summary>
internal enum CopyKind
{
    /// <summary>It gives files the holes that they have on the old node. What it writes is compared by the next run.</summary>
    Holes,

    /// <summary>It copies while the instance runs.</summary>
    Early,

    /// <summary>It copies sealed volumes.</summary>
    Last,

    /// <summary>It changes nothing, and names what differs from the sealed volumes.</summary>
    Comparison,
}
