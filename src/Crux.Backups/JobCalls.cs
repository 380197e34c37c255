using System.Threading.Channels;
using Crux.Contracts.Instances;
using Crux.Node.Systems;
using Crux.Placement.Dean;
using Crux.Plumbing;
using Crux.Store;
using Crux.Store.Manifests;
using Grpc.Core;

namespace Crux.Backups;

/// <summary>Both ends of a call that runs a job on another node.</summary>
internal static class JobCalls
{
    /// <summary>Beyond so many unsent reports, the oldest is dropped. The result comes last, so it never is.</summary>
    private const int MaxUnsent = 16;

    public static BackupPeers.BackupPeersClient ToLeader(NodeContext node) =>
        ProctorLink.LeaderOf(node.View.Current) is { } leader
            ? new(node.Peers.Connect(leader))
            : throw new BackupException("The flock has no leader, and backups need one. See 'crux leader'.");

    /// <summary>Null unless it is a member that answers.</summary>
    public static Member? FindLive(NodeContext node, NodeId id) =>
        node.View.Current.Find(id) is { Status: MemberStatus.Alive } it ? it : null;

    /// <summary>Whether it is a failure of the work, and not of this program.</summary>
    public static bool IsExpected(Exception problem) =>
        CallFault.IsOfNetwork(problem)
        || problem is GroupInfoException or SecretException or InstanceRefusedException or UnauthorizedAccessException;

    public static string Describe(Exception problem) =>
        problem switch
        {
            RpcException { StatusCode: StatusCode.FailedPrecondition } refusal => refusal.Status.Detail,
            RpcException or OperationCanceledException =>
                "The connection to a node that it needs has ended. See 'crux members', and try again.",
            _ => problem.Message,
        };

    /// <summary>Passes the reports on, and returns the last one.</summary>
    public static async Task<JobNews> FollowAsync(
        AsyncServerStreamingCall<JobNews> call,
        Action<JobNews> tell,
        CancellationToken cancellationToken
    )
    {
        using (call)
        {
            var last = new JobNews();
            await foreach (var news in call.ResponseStream.ReadAllAsync(cancellationToken))
            {
                last = news;
                if (news.Step.Length > 0)
                    tell(news);
            }
            return last;
        }
    }

    /// <summary>Sends the reports of some work, and then its result. A slow reader does not delay the work.</summary>
    public static async Task ServeAsync(
        IServerStreamWriter<JobNews> stream,
        Func<Action<JobNews>, Task<JobNews>> work,
        CancellationToken cancellationToken
    )
    {
        var unsent = Channel.CreateBounded<JobNews>(
            new BoundedChannelOptions(MaxUnsent) { FullMode = BoundedChannelFullMode.DropOldest }
        );
        var sending = SendAsync();
        try
        {
            unsent.Writer.TryWrite(await RefuseFailuresAsync(() => work(news => unsent.Writer.TryWrite(news))));
        }
        finally
        {
            unsent.Writer.Complete();
            await sending.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        async Task SendAsync()
        {
            await foreach (var news in unsent.Reader.ReadAllAsync(cancellationToken))
                await stream.WriteAsync(news, cancellationToken);
        }
    }

    public static async Task<T> RefuseFailuresAsync<T>(Func<Task<T>> work)
    {
        try
        {
            return await work();
        }
        catch (Exception problem) when (IsExpected(problem))
        {
            throw CallFault.Refused(Describe(problem));
        }
    }
}
