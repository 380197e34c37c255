namespace Crux.Bench.Flock;

/// <summary>How the values of several seeds are compared with a limit.</summary>
internal enum Counts
{
    /// <summary>The 99th of 100.</summary>
    P99,

    /// <summary>The worst.</summary>
    Worst,

    /// <summary>The least; the limit is a minimum.</summary>
    Least,

    /// <summary>All together.</summary>
    Sum,
}
