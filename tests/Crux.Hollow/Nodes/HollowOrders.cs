using Crux.Machines.Flock.Attributes;
using Crux.Machines.Flock.Authority;
using Crux.Machines.Flock.Detection;
using Crux.Services.Operator;

namespace Crux.Hollow.Nodes;

/// <summary>Tells a hollow node's systems that the flock is sealed. No operator talks to a hollow node, so it does nothing else.</summary>
internal sealed class HollowOrders(FlockAuthority authority) : IOrderDesk
{
    private readonly Task<FlockAuthority> _authority = Task.FromResult(authority);
    private readonly Task<FlockStanding> _standing = Task.FromResult(
        FlockStanding.None with
        {
            Sealing = new(authority.Lineage, 1, "", 0),
        }
    );

    public Task<FlockAuthority> GetAuthorityAsync(CancellationToken cancellationToken) => _authority;

    public Task<FlockStanding> LookAsync(CancellationToken cancellationToken) => _standing;

    public Task<bool> PingAsync(NetAddress address, CancellationToken cancellationToken) => Task.FromResult(true);

    public Task<ProbeResult> ProbeAsync(NetAddress address, CancellationToken cancellationToken) =>
        throw new NotSupportedException();

    public Task<IReadOnlyList<LineReport>> TestLinesAsync(NetAddress? member, CancellationToken cancellationToken) =>
        throw new NotSupportedException();

    public Task<IReadOnlyList<NodeAttributes>> GatherAttributesAsync(CancellationToken cancellationToken) =>
        throw new NotSupportedException();

    public Task<int> MeetEverybodyAsync(CancellationToken cancellationToken) => throw new NotSupportedException();

    public Task<string?> SetAttributesAsync(
        IReadOnlyList<KeyValuePair<string, string?>> changes,
        CancellationToken cancellationToken
    ) => throw new NotSupportedException();

    public Task<(RefoundTerms? Terms, string? Problem)> PlanRefoundingAsync(CancellationToken cancellationToken) =>
        throw new NotSupportedException();

    public Task<string?> PlaceAsync(ReadOnlyMemory<byte> order, CancellationToken cancellationToken) =>
        throw new NotSupportedException();

    public Task NoteNeededAsync(NetAddress address, CancellationToken cancellationToken) => Task.CompletedTask;

    public Task<string?> FindUnwrittenAsync(CancellationToken cancellationToken) => throw new NotSupportedException();
}
