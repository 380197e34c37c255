using System.IO.Pipelines;
using System.Threading.Channels;
using Crux.Begat;
using Crux.Begat.Rules;
using Crux.Begat.Storage;
using Crux.Operations;
using Crux.Operations.Services;
using Crux.Placement;
using Crux.Scheduling;
using Grpc.Core;

namespace Crux.Cli.Begat;

/// <summary>Runs recipes on the flock's nodes. A worker is one signed command inside a job. It starts when a recipe finds none idle, and lasts for the build.</summary>
/// <param name="client">One that prints nothing.</param>
internal sealed class RemoteWorkers(
    Session session,
    PlacementClient client,
    string keyPath,
    string[] settings,
    Workspace files,
    bool mayUseBubblewrap
) : IAsyncDisposable
{
    /// <summary>The command refuses more jobs than this.</summary>
    public const int MaxWorkers = 32;

    private readonly WorkerJobs _jobs = new(client, keyPath, settings);
    private readonly Channel<Worker> _idle = Channel.CreateBounded<Worker>(MaxWorkers);
    private readonly SemaphoreSlim _starting = new(1);
    private readonly CancellationTokenSource _ending = new();
    private readonly List<Task> _calls = [];
    private string? _refusal;

    /// <summary>See <see cref="BuildOptions.RunAsync"/>.</summary>
    public async Task<(int ExitCode, string Output)> RunAsync(
        BuildStep step,
        string folder,
        CancellationToken cancellationToken
    )
    {
        var worker = await TakeAsync(cancellationToken);
        try
        {
            var (code, printed) = await worker.Shell.RunAsync(step, folder, cancellationToken);
            return (code, code == 0 ? printed : $"On {worker.Node}:\n{printed}");
        }
        finally
        {
            _idle.Writer.TryWrite(worker);
        }
    }

    public async ValueTask DisposeAsync()
    {
        await _ending.CancelAsync();
        await Task.WhenAll(_calls);
        if (!await _jobs.DeleteAsync())
            session.Warn(
                "The workers' lists could not be deleted. Their jobs end by themselves, and the next remote build deletes them."
            );
        _ending.Dispose();
        _starting.Dispose();
    }

    private static string ReasonOf(Exception problem) => (problem as RpcException)?.Status.Detail ?? problem.Message;

    private async Task<Worker> TakeAsync(CancellationToken cancellationToken)
    {
        await _starting.WaitAsync(cancellationToken);
        try
        {
            if (_idle.Reader.TryRead(out var idle))
                return idle;
            if (_refusal is null)
            {
                var (instance, requests, replies) = (await _jobs.StartAsync(cancellationToken), new Pipe(), new Pipe());
                _calls.Add(CallAsync(instance, requests.Reader, replies.Writer));
                return new Worker(
                    instance.Node,
                    new RemoteShell(requests.Writer.AsStream(), replies.Reader.AsStream(), files, mayUseBubblewrap)
                );
            }
        }
        catch (Exception problem)
            when (problem is Failure or RpcException && !cancellationToken.IsCancellationRequested)
        {
            _refusal = ReasonOf(problem);
            session.Warn(
                _calls.Count > 0 ? $"Only {PlacementText.Count(_calls.Count, "worker")} started. {_refusal}" : ""
            );
        }
        finally
        {
            _starting.Release();
        }
        return _calls.Count > 0
            ? await _idle.Reader.ReadAsync(cancellationToken)
            : throw new BuildException($"no worker started. {_refusal}");
    }

    private async Task CallAsync(InstanceState instance, PipeReader requests, PipeWriter replies)
    {
        var command = new NodeCommand
        {
            NodeId = instance.NodeId,
            Exec = instance.Status.Id,
            Arguments = { "flock", "--close", WorkerJobs.LockFile, "sh", "-c", RemoteShell.Script },
        };
        var reason = "";
        try
        {
            var code = await SignedCall.RunAsync(
                client,
                keyPath,
                command,
                requests.AsStream(),
                Receive,
                _ending.Token,
                isInputAlwaysRead: true
            );
            reason = $"It exited with {code}. {reason}";
        }
        catch (Exception problem) when (problem is Failure or RpcException or OperationCanceledException or IOException)
        {
            reason = ReasonOf(problem);
        }
        finally
        {
            var ended = new BuildException(
                $"the worker on {instance.Node} ended; run the build again. {reason}".Trim()
            );
            await replies.CompleteAsync(ended);
            await requests.CompleteAsync(ended);
        }

        // Blocks while the reply is written to disk, so that a large one is not held in memory.
        void Receive(Contracts.Instances.ExecOutput part)
        {
            reason = part.HasError ? part.Error.ToStringUtf8() : reason;
            replies.WriteAsync(part.Output.Memory, _ending.Token).AsTask().GetAwaiter().GetResult();
        }
    }

    private sealed record Worker(string Node, RemoteShell Shell);
}
