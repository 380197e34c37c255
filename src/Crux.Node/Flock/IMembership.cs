namespace Crux.Node.Flock;

/// <summary>A group's view in which the names and keys of most members arrive only when they are asked for.</summary>
internal interface IMembership : IGroupView
{
    /// <inheritdoc cref="FlockDriver.SeekAsync"/>
    Task<int> SeekAsync(IReadOnlyList<NetAddress> hosts, bool everybody);
}
