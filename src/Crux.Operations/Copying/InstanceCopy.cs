using System.IO.Pipelines;
using Crux.Contracts.Instances;
using Crux.Linux;
using Crux.Operations.Services;
using Crux.Placement;
using Crux.Plumbing.Copying;
using Crux.Scheduling;

namespace Crux.Operations.Copying;

/// <summary>Copies files between this machine and an instance. They travel as a tar archive, which neither end stores.</summary>
public sealed class InstanceCopy
{
    /// <summary>With so much of the archive waiting, its writer pauses.</summary>
    private const int MaxWaitingBytes = 4 << 20;

    /// <summary>Of what the instance's node says, the rest is dropped.</summary>
    private const int MaxMessageBytes = 64 << 10;

    private readonly Session _session;
    private readonly CopyOrder _order;
    private readonly InstanceState _instance;
    private readonly IProgressDisplay _progress;
    private readonly Pipe _pipe = new(new(pauseWriterThreshold: MaxWaitingBytes, minimumSegmentSize: 64 << 10));
    private readonly List<string> _warnings = [];
    private long _doneBytes,
        _totalBytes;

    private InstanceCopy(Session session, CopyOrder order, InstanceState instance, IProgressDisplay progress)
    {
        _session = session;
        _order = order;
        _instance = instance;
        _progress = progress;
    }

    private string InstanceName => $"{_instance.Name}.{_instance.Status.Index}";

    /// <param name="openOutput">Where the archive goes, if the destination is <see cref="CopyOrder.Stream"/>.</param>
    public static async Task<CopyJson> RunAsync(
        Session session,
        CopyOrder order,
        Func<Stream> openOutput,
        CancellationToken cancellationToken
    )
    {
        if (session.Caller.IsRemote && order.Outside != CopyOrder.Stream)
            throw new Failure(ExitCode.Usage, "Through the API, files travel only as a tar archive.");
        await session.Node.DemandUpgradedFlockAsync(cancellationToken);
        var instance = await InstanceExec.FindAsync(new(session), order.Instance, order.Node, cancellationToken);
        using var progress = session.StartProgress();
        var copy = new InstanceCopy(session, order, instance, progress);
        await (
            order switch
            {
                { IsInward: true, Outside: CopyOrder.Stream } => copy.SendAsync(
                    session.Caller.OpenInput(),
                    sourceName: "",
                    cancellationToken
                ),
                { IsInward: true } => copy.PackAsync(cancellationToken),
                { Outside: CopyOrder.Stream } => copy.ReceiveAsync(openOutput(), cancellationToken),
                _ => copy.UnpackAsync(cancellationToken),
            }
        );
        // Standard output has the archive, and nothing else.
        copy._warnings.ForEach(order.Outside == CopyOrder.Stream ? session.Caller.LogWarning : session.Warn);
        return new(copy.InstanceName, instance.Node, copy._doneBytes);
    }

    // On a thread of its own, because it blocks while the pipe is full or empty. Returns why it failed.
    private static Task<IOException?> OnFilesAsync(Action work, Action<IOException?> end) =>
        Task.Factory.StartNew(
            () =>
            {
                IOException? failure = new("The copy was not finished.");
                try
                {
                    work();
                    return failure = null;
                }
                catch (IOException problem)
                {
                    return failure = problem;
                }
                finally
                {
                    end(failure);
                }
            },
            CancellationToken.None,
            TaskCreationOptions.LongRunning,
            TaskScheduler.Default
        );

    private static Failure FailureOf(IOException problem) => FailureOf(problem.Message);

    // The kernel's reasons are one sentence, and say nothing of what to do.
    private static Failure FailureOf(string reason) =>
        new(
            ExitCode.No,
            Words.Printable(reason)
                + (
                    reason.Contains(". ", StringComparison.Ordinal)
                        ? ""
                        : " Check the path, its permissions and the free space."
                )
        );

    private async Task PackAsync(CancellationToken cancellationToken)
    {
        var packer = new FilePacker(FileTree.Own, _order.Outside, _order.FollowsLink);
        try
        {
            _totalBytes = await Task.Run(packer.Measure, cancellationToken).WaitAsync(cancellationToken);
        }
        catch (IOException problem)
        {
            throw FailureOf(problem);
        }
        var packing = OnFilesAsync(() => packer.Write(_pipe.Writer.AsStream(), AddWarning), _pipe.Writer.Complete);
        try
        {
            await SendAsync(_pipe.Reader.AsStream(), CopyRules.NameOf(_order.Outside), cancellationToken);
        }
        finally
        {
            await _pipe.Reader.CompleteAsync(new IOException("The copy has ended."));
            await packing;
        }
    }

    private async Task UnpackAsync(CancellationToken cancellationToken)
    {
        var unpacker = new FileUnpacker(
            FileTree.Own,
            _order.Outside,
            CopyRules.NameOf(_order.Inside),
            CopyOwners.Caller
        )
        {
            Warn = AddWarning,
            Sized = bytes => Volatile.Write(ref _totalBytes, bytes),
        };
        var unpacking = OnFilesAsync(() => unpacker.Read(_pipe.Reader.AsStream()), _pipe.Reader.Complete);
        try
        {
            await ReceiveAsync(_pipe.Writer.AsStream(), cancellationToken);
        }
        catch (IOException problem)
        {
            throw FailureOf(problem);
        }
        finally
        {
            // Also after Ctrl-C, so that it can remove the file that it was writing.
            await _pipe.Writer.CompleteAsync();
            await unpacking;
        }
        if (await unpacking is { } failure)
            throw FailureOf(failure);
    }

    private Task SendAsync(Stream archive, string sourceName, CancellationToken cancellationToken) =>
        CallAsync(
            new()
            {
                Path = _order.Inside,
                Inward = true,
                SourceName = sourceName,
                ForUser = _order.IsForUser,
            },
            new CountedStream(archive, Count),
            Stream.Null,
            cancellationToken
        );

    private Task ReceiveAsync(Stream archive, CancellationToken cancellationToken) =>
        CallAsync(
            new() { Path = _order.Inside, FollowLink = _order.FollowsLink },
            Stream.Null,
            archive,
            cancellationToken
        );

    private async Task CallAsync(CopySpec copy, Stream input, Stream output, CancellationToken cancellationToken)
    {
        var command = new NodeCommand
        {
            NodeId = _instance.NodeId,
            Exec = _instance.Status.Id,
            Copy = copy,
        };
        using var said = new MemoryStream();
        var code = await SignedCall.RunAsync(new(_session), _session.KeyPath, command, input, Take, cancellationToken);
        var lines = System
            .Text.Encoding.UTF8.GetString(said.ToArray())
            .Split('\n', StringSplitOptions.RemoveEmptyEntries);
        if (code != 0)
        {
            var reason = lines is [.., var last] ? last : $"The copy ended with exit code {code}. Try again.";
            throw FailureOf($"In {InstanceName}: {reason}");
        }
        Array.ForEach(lines, AddWarning);

        void Take(ExecOutput part)
        {
            if (part.HasOutput)
            {
                output.Write(part.Output.Span);
                Count(part.Output.Length);
            }
            said.Write(part.Error.Span);
            // The last line has the reason of a failure.
            if (said.Length > MaxMessageBytes)
            {
                var kept = said.ToArray()[^(MaxMessageBytes / 2)..];
                said.SetLength(0);
                said.Write(kept);
            }
        }
    }

    private void AddWarning(string text)
    {
        lock (_warnings)
            _warnings.Add(Words.Printable(text));
    }

    private void Count(int bytes)
    {
        _doneBytes += bytes;
        var total = Volatile.Read(ref _totalBytes);
        _progress.Show("Copying", total > 0 ? Math.Min(_doneBytes, total) : _doneBytes, total);
    }
}
