using System.Runtime.CompilerServices;
using Crux.Pastiche.Holders;
using Grpc.Core;

namespace Crux.Pastiche.Tasks;

/// <summary>Runs a task on many nodes through a tree: each node splits the others into groups, and calls the first node of each.</summary>
/// <remarks>Thread-safe. If that node fails, the next of its group takes over. Every task can be repeated safely.</remarks>
internal sealed class TaskRelay(LocalTasks local, FileNetwork network, int fanOut)
{
    private static readonly TimeSpan ProgressPeriod = TimeSpan.FromMilliseconds(500);

    /// <summary>The progress, until every node has an outcome.</summary>
    public async IAsyncEnumerable<TaskProgress> RunAsync(
        FileTask task,
        [EnumeratorCancellation] CancellationToken cancellationToken
    )
    {
        var (sum, self, board) = (PasticheFault.Parse(task.Checksum), network.Self, new TaskBoard());
        var others = task.Nodes.Where(node => node.NodeId != self.NodeId).ToList();
        var isNamed = others.Count < task.Nodes.Count;
        var groups = others.Index().GroupBy(it => it.Index % fanOut, it => it.Item);
        var work = Task.WhenAll([
            isNamed ? RunHereAsync(task, self, board, cancellationToken) : Task.CompletedTask,
            .. groups.Select(group => PassOnAsync(task, group, board, cancellationToken)),
        ]);
        for (var isDone = false; !isDone; )
        {
            await work.WaitAsync(ProgressPeriod, network.Time, cancellationToken)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            cancellationToken.ThrowIfCancellationRequested();
            isDone = work.IsCompleted;
            if (isNamed)
                board.Report(
                    new NodeProgress
                    {
                        NodeId = self.NodeId,
                        Name = self.Name,
                        DoneBytes = local.DoneBytesOf(sum),
                    }
                );
            yield return board.TakeChanges();
        }
        await work;
    }

    /// <summary>Runs a task to its end, and returns the nodes on which it failed.</summary>
    public async Task<List<NodeProgress>> FindFailuresAsync(FileTask task, CancellationToken cancellationToken) =>
        await RunAsync(task, cancellationToken)
            .SelectMany(progress => progress.Nodes)
            .Where(node => node.Problem.Length > 0)
            .ToListAsync(cancellationToken);

    private static FileTask For(List<Holder> nodes, FileTask task) =>
        new()
        {
            Checksum = task.Checksum,
            Action = task.Action,
            DryRun = task.DryRun,
            KnowsPages = task.KnowsPages,
            Nodes = { nodes },
        };

    private async Task RunHereAsync(FileTask task, Holder self, TaskBoard board, CancellationToken cancellationToken)
    {
        try
        {
            board.Report(
                new NodeProgress
                {
                    NodeId = self.NodeId,
                    Name = self.Name,
                    Outcome = await local.RunAsync(task, cancellationToken),
                }
            );
        }
        catch (IOException problem)
        {
            board.Fail(self, problem.Message);
        }
    }

    private async Task PassOnAsync(
        FileTask task,
        IEnumerable<Holder> group,
        TaskBoard board,
        CancellationToken cancellationToken
    )
    {
        while (board.Unfinished(group) is [var first, ..] nodes)
        {
            try
            {
                if (await network.ResolveAsync(first, cancellationToken) is { } member)
                    await FollowAsync(member, For(nodes, task), board, cancellationToken);
                // This has no effect if the node has reported its outcome.
                board.Fail(first, "It is unreachable.");
            }
            catch (Exception problem)
                when (PasticheFault.IsCallFailure(problem) && !cancellationToken.IsCancellationRequested)
            {
                board.Fail(first, PasticheFault.Explain(problem));
            }
        }
    }

    private async Task FollowAsync(Member member, FileTask task, TaskBoard board, CancellationToken cancellationToken)
    {
        var asked = task.Nodes.Select(node => node.NodeId).ToHashSet();
        using var stall = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        stall.CancelAfter(PasticheLimits.StallLimit);
        using var call = network.Connect(member).Run(task, cancellationToken: stall.Token);
        await foreach (var progress in call.ResponseStream.ReadAllAsync(stall.Token))
        {
            stall.CancelAfter(PasticheLimits.StallLimit);
            foreach (var node in progress.Nodes.Where(node => asked.Contains(node.NodeId)))
                board.Report(node);
        }
    }
}
