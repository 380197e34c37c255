using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using Crux.Backups.Repository;
using Crux.Backups.Storage;
using Crux.Node.Systems;
using Crux.Plumbing;
using Grpc.Core;

namespace Crux.Backups.Leader;

/// <summary>Runs snapshots and restores on members, and serves the repository to them meanwhile.</summary>
/// <remarks>Thread-safe.</remarks>
internal sealed class NodeJobs(NodeContext node)
{
    /// <summary>How long a member may be unreachable before its job is given up.</summary>
    private static readonly TimeSpan AwayLimit = TimeSpan.FromSeconds(30);

    private readonly ConcurrentDictionary<(NodeId Node, string Token), IPEndPoint> _servers = [];

    /// <param name="mayAdd">False for a restore.</param>
    public Task<RepositorySession> OpenAsync(Restic restic, bool mayAdd, CancellationToken cancellationToken)
    {
        var spoolFolder = Path.Combine(node.FlockDirectory, "backup", "spool");
        return RepositorySession.OpenAsync(restic, mayAdd, spoolFolder, node.Clock.Time, cancellationToken);
    }

    /// <summary>The result has a snapshot.</summary>
    public async Task<JobNews> RunAsync(
        RepositorySession session,
        Member member,
        VolumeJob job,
        Action<JobNews> tell,
        CancellationToken cancellationToken
    )
    {
        var client = new BackupPeers.BackupPeersClient(node.Peers.Connect(member));
        var request = new VolumeJob(job) { Token = session.Server.Token, Password = session.Password };
        var result = new JobNews();
        _servers[(member.Id, request.Token)] = session.Server.Address;
        try
        {
            await session.WatchAsync(
                token => Loops.UntilFirstEndsAsync(token, FollowAsync, WatchMemberAsync),
                cancellationToken
            );
        }
        finally
        {
            _servers.TryRemove((member.Id, request.Token), out _);
        }
        return result.Snapshot is null
            ? throw new BackupException($"{member.Name} ended the work without a result.")
            : result;

        async Task FollowAsync(CancellationToken token) =>
            result = await JobCalls.FollowAsync(client.RunOnVolumes(request, cancellationToken: token), tell, token);

        async Task WatchMemberAsync(CancellationToken token)
        {
            do
            {
                await node.View.WhenAsync(_ => JobCalls.FindLive(node, member.Id) is null, token);
                await Task.Delay(AwayLimit, node.Clock.Time, token);
            } while (JobCalls.FindLive(node, member.Id) is not null);
            throw new BackupException($"The node {member.Name} has gone away.");
        }
    }

    /// <summary>Connects a member's restic to the server of its job.</summary>
    public async Task ServeTunnelAsync(
        NodeId caller,
        IAsyncStreamReader<TunnelPart> from,
        IAsyncStreamWriter<TunnelPart> to,
        CancellationToken cancellationToken
    )
    {
        if (
            !await from.MoveNext(cancellationToken)
            || !_servers.TryGetValue((caller, from.Current.Token), out var address)
        )
            throw new BackupException("The leader has given this node no such job.");

        using var socket = new Socket(address.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
        await socket.ConnectAsync(address, cancellationToken);
        await Tunnels.RelayAsync(socket, from, to, () => { }, cancellationToken);
    }
}
