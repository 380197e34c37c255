using Crux.Contracts.Instances;
using Crux.Picket.Tests.Lab;
using Crux.Picket.Volumes;
using Crux.Placement;
using Crux.Placement.Volumes;
using Crux.Plumbing;
using Crux.Scheduling;
using Grpc.Core;
using Microsoft.Extensions.Time.Testing;

namespace Crux.Picket.Tests;

public sealed class CopyStallTests
{
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(2);

    [Fact]
    public async Task The_last_pass_of_a_move_fails_when_rsync_on_the_old_node_sends_nothing_more()
    {
        await using var lab = await PicketLab.StartAsync();
        var access = new VolumeAccess(lab.Picket);
        var duty = new MoveDuty
        {
            Owner = "db1.0",
            Id = 7,
            Volumes = { "data" },
        };
        await access.ChangeAsync(
            new()
            {
                Kind = VolumeChangeKind.Prepare,
                Owner = duty.Owner,
                Id = duty.Id,
                Names = { "data" },
            },
            PicketLab.Cancel
        );
        var time = new FakeTimeProvider();
        var peer = new HangingPeer();
        using var watch = new ProgressWatch(Limit, time, PicketLab.Cancel);
        var pass = new CopyPass(duty, access, peer, new(), _ => { }, watch).RunAsync(isLast: true);

        // The real rsync of the new node has sent its greeting, and waits for the answer.
        await peer.Greeted.Task.WaitAsync(PicketLab.Cancel);
        await PicketLab.UntilAsync(AdvanceUntilEnded, "the pass to end");

        Assert.Contains("no progress for 120 s", (await Assert.ThrowsAsync<CopyException>(() => pass)).Message);

        bool AdvanceUntilEnded()
        {
            time.Advance(Limit);
            return pass.IsCompleted;
        }
    }

    [Fact]
    public void Work_that_makes_progress_may_take_any_time()
    {
        var time = new FakeTimeProvider();
        using var watch = new ProgressWatch(Limit, time, PicketLab.Cancel);
        for (var step = 0; step < 100; step++)
        {
            time.Advance(Limit * 0.9);
            watch.Note();
        }
        Assert.False(watch.Token.IsCancellationRequested);

        time.Advance(Limit);
        Assert.True(watch.HasStalled);
    }

    /// <summary>An old node without files, whose rsync never answers.</summary>
    private sealed class HangingPeer : MovePeers.MovePeersClient, IClientStreamWriter<CopyPart>
    {
        public TaskCompletionSource Greeted { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public WriteOptions? WriteOptions { get; set; }

        public override AsyncServerStreamingCall<CopyPart> ListFiles(CopyRequest request, CallOptions options) =>
            new(new Silence(ends: true), Task.FromResult(Metadata.Empty), () => default, () => [], () => { });

        public override AsyncDuplexStreamingCall<CopyPart, CopyPart> Sync(CallOptions options) =>
            new(this, new Silence(ends: false), Task.FromResult(Metadata.Empty), () => default, () => [], () => { });

        public Task WriteAsync(CopyPart message) => WriteAsync(message, CancellationToken.None);

        public Task WriteAsync(CopyPart message, CancellationToken cancellationToken)
        {
            if (!message.Data.IsEmpty)
                Greeted.TrySetResult();
            return Task.CompletedTask;
        }

        public Task CompleteAsync() => Task.CompletedTask;
    }

    private sealed class Silence(bool ends) : IAsyncStreamReader<CopyPart>
    {
        public CopyPart Current => new();

        public Task<bool> MoveNext(CancellationToken cancellationToken) =>
            ends ? Task.FromResult(false) : new TaskCompletionSource<bool>().Task.WaitAsync(cancellationToken);
    }
}
