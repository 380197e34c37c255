using Crux.Machines.Flock.Attributes;
using Crux.Machines.Flock.Authority;
using Crux.Machines.Flock.Detection;
using Crux.Machines.Flock.Keys;
using Crux.Services.Operator;

namespace Crux.Services.Tests;

/// <summary>A flock that takes every order, and takes its time: each waits until the test lets all go.</summary>
internal sealed class HeldDesk(INodeSigner root) : IOrderDesk
{
    private readonly TaskCompletionSource _release = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource _arrived = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public FlockAuthority Authority { get; set; } = new("lab", "demo", 7, 0, root.PublicKey);

    /// <summary>Ends when the first order has come.</summary>
    public Task Arrived => _arrived.Task;

    public void Release() => _release.SetResult();

    public Task<FlockAuthority> GetAuthorityAsync(CancellationToken cancellationToken) => Task.FromResult(Authority);

    public async Task<string?> PlaceAsync(ReadOnlyMemory<byte> order, CancellationToken cancellationToken)
    {
        _arrived.TrySetResult();
        await _release.Task.WaitAsync(cancellationToken);
        return null;
    }

    public Task<FlockStanding> LookAsync(CancellationToken cancellationToken) => throw new NotSupportedException();

    public Task<bool> PingAsync(NetAddress address, CancellationToken cancellationToken) => throw new NotSupportedException();

    public Task<ProbeResult> ProbeAsync(NetAddress address, CancellationToken cancellationToken) => throw new NotSupportedException();

    public Task<IReadOnlyList<LineReport>> TestLinesAsync(NetAddress? member, CancellationToken cancellationToken) => throw new NotSupportedException();

    public Task<IReadOnlyList<NodeAttributes>> GatherAttributesAsync(CancellationToken cancellationToken) => throw new NotSupportedException();

    public Task<int> MeetEverybodyAsync(CancellationToken cancellationToken) => throw new NotSupportedException();

    public Task<string?> SetAttributesAsync(IReadOnlyList<KeyValuePair<string, string?>> changes, CancellationToken cancellationToken) => throw new NotSupportedException();

    public Task<(RefoundTerms? Terms, string? Problem)> PlanRefoundingAsync(CancellationToken cancellationToken) => throw new NotSupportedException();

    public Task NoteNeededAsync(NetAddress address, CancellationToken cancellationToken) => throw new NotSupportedException();

    public Task<string?> FindUnwrittenAsync(CancellationToken cancellationToken) => throw new NotSupportedException();
}
