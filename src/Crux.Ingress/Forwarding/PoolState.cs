namespace Crux.Ingress.Forwarding;

/// <summary>What its <see cref="ConnectionPool"/> knows of a connection.</summary>
internal enum PoolState
{
    /// <summary>A request has it.</summary>
    Taken,

    /// <summary>Its request has ended, and it is not in the pool yet.</summary>
    Returning,

    Idle,
}
