using System.Runtime.CompilerServices;
using System.Threading.Channels;
using Crux.Placement.Operations;
using Crux.Scheduling;
using Crux.Services;
using Google.Protobuf;
using Grpc.Core;
using Microsoft.Extensions.Time.Testing;

namespace Crux.Placement.Tests;

public sealed class FlockLogTests
{
    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    private static NodeId Id(int node) => new(0, (ulong)node + 1);

    private static Member MemberOf(int node) =>
        new()
        {
            Id = Id(node),
            Name = $"n{node}",
            Address = NetAddress.V4(0x0a000000u + (uint)node, 23123),
            Incarnation = 1,
        };

    // Each runs on the node with its number.
    private static List<InstanceState> Instances(params int[] indexes) =>
        [
            .. indexes.Select(index => new InstanceState
            {
                Name = "shop--web1",
                NodeId = ByteString.CopyFrom(Id(index).ToArray()),
                Node = $"n{index}",
                Address = $"10.0.0.{index}",
                State = InstanceStates.Serving,
                Status = new() { Id = $"i{index}", Index = index },
            }),
        ];

    [Fact]
    public void A_follower_names_each_instance_that_it_leaves_out_once_and_takes_it_in_when_there_is_room()
    {
        var followed = new FollowedNodes(limit: 2);
        NodeId[] open = [Id(0), Id(1)];

        var first = followed.Choose(Instances(0, 1, 2, 3, 4, 7), [], isComplete: true);
        Assert.Equal(["n0", "n1"], first.Open.Select(it => it.Node));
        Assert.Contains(
            "leaves out web1.2 to web1.4, web1.7. Follow one instance with 'crux logs web1.2 -f'",
            first.Warnings.Single()
        );

        var withoutProctor = followed.Choose(Instances(2), open, isComplete: false);
        Assert.Equal(0, withoutProctor.Open.Count + withoutProctor.Close.Count + withoutProctor.Warnings.Count);
        Assert.Contains(
            "leaves out web1.9.",
            followed.Choose(Instances(0, 1, 2, 3, 4, 7, 9), open, isComplete: true).Warnings.Single()
        );

        var moved = followed.Choose(Instances(1, 2, 3), open, isComplete: true);
        Assert.Equal((Id(0), "n2"), (moved.Close.Single(), moved.Open.Single().Node));
        Assert.Equal(["There is room now to follow web1.2."], moved.Warnings);
    }

    [Fact]
    public async Task All_sources_are_read_a_few_at_a_time_and_a_slow_one_holds_up_no_other()
    {
        var slow = new TaskCompletionSource();
        var open = 0;
        var read = new List<LogPart>();

        await foreach (
            var part in LogMerge.ReadAsync(AsyncEnumerable.Range(0, 500).Select(ReadAsync), atOnce: 4, Cancel)
        )
        {
            read.Add(part);
            if (read.Count == 499)
                slow.SetResult();
        }

        Assert.Equal(Enumerable.Range(0, 500), read.Select(part => part.Index).Order());
        Assert.Equal(0, read[^1].Index);

        async IAsyncEnumerable<LogPart> ReadAsync(int index)
        {
            Assert.InRange(Interlocked.Increment(ref open), 1, 4);
            await (index == 0 ? slow.Task : Task.Run(() => { }, Cancel));
            yield return new LogPart { Index = index };
            Interlocked.Decrement(ref open);
        }
    }

    [Fact]
    public async Task A_followed_source_that_is_closed_ends_without_an_error()
    {
        var parts = Channel.CreateUnbounded<LogPart>();
        var closed = new TaskCompletionSource();
        parts.Writer.TryWrite(new LogPart());
        await using var reader = LogMerge
            .UntilAsync(parts.Reader.ReadAllAsync(Cancel), closed.Task, Cancel)
            .GetAsyncEnumerator(Cancel);

        Assert.True(await reader.MoveNextAsync());
        closed.SetResult();
        Assert.False(await reader.MoveNextAsync());
    }

    [Fact]
    public async Task Only_the_missing_keys_are_sought_and_a_late_one_is_not_taken_for_a_lost_node()
    {
        var time = new FakeTimeProvider();
        var network = new PartialNetwork();
        var keys = new PeerKeys(network, network, time);
        var instances = Instances(0, 1, 2, 3);
        instances[3].State = InstanceStates.Unknown;

        keys.Seek(instances);
        Assert.Equal(
            ["10.0.0.1", "10.0.0.2", "10.0.0.3"],
            network.Sought[0].Select(host => host.ToIPAddress().ToString())
        );
        var found = instances.ConvertAll(instance => keys.FindAsync(instance, Cancel));
        time.Advance(PeerKeys.SeekPeriod);
        Assert.Null(await found[3]);
        network.Meet(MemberOf(1));
        Assert.Equal("n1", (await found[1])?.Name);
        while (!found[2].IsCompleted)
        {
            time.Advance(PeerKeys.SeekPeriod);
            await Task.Yield();
        }

        Assert.StartsWith(
            "The key of n2 has not reached",
            (await Assert.ThrowsAsync<IOException>(() => found[2])).Message
        );
        Assert.InRange(network.Sought.Count, 2, 25);
    }

    [Fact]
    public void Readers_share_one_connection_to_a_node_and_the_last_one_closes_it()
    {
        var network = new PartialNetwork();
        var connections = new LogConnections(network);
        connections.Take(MemberOf(1));
        connections.Take(MemberOf(1));

        connections.Release(MemberOf(1));
        Assert.True(network.Opened.Single().CanRead);
        connections.Release(MemberOf(1));
        Assert.False(network.Opened.Single().CanRead);
    }

    private sealed class PartialNetwork : IGroupView, IPeers
    {
        private readonly TaskCompletionSource _met = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public GroupSnapshot Current { get; private set; } =
            new()
            {
                Group = "mill",
                Self = Id(0),
                Members = [MemberOf(0)],
                Size = 4,
            };

        public Instant FencedUntil => default;

        public List<IReadOnlyList<NetAddress>> Sought { get; } = [];

        public List<MemoryStream> Opened { get; } = [];

        public void Meet(Member member)
        {
            Current = Current with { Members = Current.Members.Add(member) };
            _met.SetResult();
        }

        public async IAsyncEnumerable<GroupSnapshot> WatchAsync(
            [EnumeratorCancellation] CancellationToken cancellationToken
        )
        {
            yield return Current;
            await _met.Task.WaitAsync(cancellationToken);
            yield return Current;
            await Task.Delay(Timeout.Infinite, cancellationToken);
        }

        public void Seek(IReadOnlyList<NetAddress> hosts, bool everybody) => Sought.Add(everybody ? [] : hosts);

        public CallInvoker Connect(Member member) =>
            throw new InvalidOperationException("Logs take no shared channel.");

        public (CallInvoker Invoker, IDisposable Connection) OpenSeparate(Member member)
        {
            Opened.Add(new MemoryStream());
            return (null!, Opened[^1]);
        }
    }
}
