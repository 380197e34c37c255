using Crux.Backups;
using Crux.Documents;
using Crux.Machines.Registry;
using Crux.Node.Security;
using Google.Protobuf;
using Grpc.Core;

namespace Crux.Operations.Services;

/// <summary>The backup service of the node that a command asks. Work on the repository has no deadline.</summary>
public sealed class BackupClient(Session session, NodeConnection node, CancellationToken cancellationToken)
{
    private readonly BackupDesk.BackupDeskClient _desk = new(node.Invoker);
    private string? _flockId;

    /// <summary>For the session's node.</summary>
    public BackupClient(Session session, CancellationToken cancellationToken)
        : this(session, session.Node, cancellationToken) { }

    public Session Session => session;

    public NodeConnection Node => node;

    public CancellationToken Cancellation => cancellationToken;

    /// <summary>Whether a node has reported that it writes a snapshot to its disk.</summary>
    public bool HasBegunRestore { get; private set; }

    public async Task<BackupState> GetStateAsync(string subject = "") =>
        await _desk.GetStateAsync(new() { Subject = subject }, node.WithinElection(cancellationToken));

    /// <summary>The oldest first.</summary>
    public async Task<List<Snapshot>> ListAsync(string subject = "")
    {
        using var call = _desk.ListSnapshots(new() { Subject = subject }, cancellationToken: cancellationToken);
        return await call.ResponseStream.ReadAllAsync(cancellationToken).ToListAsync(cancellationToken);
    }

    /// <summary>Shows the job's progress and its warnings, and returns its result.</summary>
    public async Task<JobNews> RunAsync(BackupJob job, string label = "")
    {
        var last = new JobNews();
        using (var progress = session.StartProgress())
        {
            using var call = _desk.Run(job, cancellationToken: cancellationToken);
            await foreach (var news in call.ResponseStream.ReadAllAsync(cancellationToken))
            {
                last = news;
                HasBegunRestore |= news.Step.StartsWith(BackupKeys.RestoringStep, StringComparison.Ordinal);
                var step = OneLine.Of(label.Length == 0 ? news.Step : $"{label}: {news.Step}");
                if (news.TotalBytes > 0)
                    progress.Show(step, news.DoneBytes, news.TotalBytes);
                else if (news.Step.Length > 0)
                    progress.Show(step);
            }
        }
        foreach (var warning in last.Warnings)
            session.Warn(warning);
        return last;
    }

    /// <summary>Call it before slow work: the node is asked once, within the connection's deadline.</summary>
    public async Task<string> GetFlockIdAsync()
    {
        if (_flockId is null && (await node.GetAuthorityAsync(cancellationToken)).Reply is var flock)
            _flockId = $"{flock.Bloc}/{flock.Flock}";
        return _flockId!;
    }

    public async Task<ByteString> SignAsync(OperatorKey key, string kind, IMessage body) =>
        ByteString.CopyFrom(SignedDocument.Sign(key.Signer, kind, await GetFlockIdAsync(), body.ToByteArray()));

    public async Task<JobNews> RestoreAsync(OperatorKey key, RestoreOrder order, string label = "")
    {
        order.SignedUnixMs = DateTimeOffset.UtcNow.ToUnixTimeMilliseconds();
        return await RunAsync(new() { Restore = await SignAsync(key, BackupKeys.RestoreKind, order) }, label);
    }
}
