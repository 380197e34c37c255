using Crux.Contracts.Files;
using Crux.Pastiche;
using Crux.Pastiche.Cache;
using Grpc.Core;

namespace Crux.Operations.Files;

/// <summary>Copies a file from pastiche to this machine.</summary>
public static class Download
{
    /// <summary>Writes the file to <paramref name="path"/>, and returns its size. The file appears only after this machine has verified it.</summary>
    public static async Task<long> SaveAsync(
        Session session,
        Checksum sum,
        string path,
        CancellationToken cancellationToken
    )
    {
        var node = session.Node;
        if (!VerifiedFile.CanReplace(path))
            throw new Failure(
                ExitCode.Refused,
                $"{path} is a directory, a link or a device. Name a regular file with --out."
            );
        if (Path.GetDirectoryName(Path.GetFullPath(path)) is var directory && !Directory.Exists(directory))
            throw new Failure(ExitCode.Refused, $"There is no directory {directory}. Make it first.");
        using var progress = session.StartProgress();
        try
        {
            return await StallGuard.RunAsync(
                session,
                (moved, token) => ReceiveAsync(node, sum, path, progress, moved, token),
                cancellationToken
            );
        }
        catch (Exception problem)
            when (problem is InvalidDataException or RpcException { StatusCode: StatusCode.DataLoss })
        {
            throw new Failure(
                ExitCode.Refused,
                $"The node sent bytes that do not match {sum}, so {path} was not written. Try again, or ask another node."
            );
        }
        catch (IOException problem)
        {
            throw new Failure(
                ExitCode.Refused,
                $"{path} was not written: {problem.Message.TrimEnd('.')}. Check the folder's permissions and free space."
            );
        }
    }

    private static async Task<long> ReceiveAsync(
        NodeConnection node,
        Checksum sum,
        string path,
        IProgressDisplay progress,
        Action moved,
        CancellationToken cancellationToken
    )
    {
        using var call = new FileDesk.FileDeskClient(node.Invoker).Get(
            new FileRequest { Checksum = sum.ToString() },
            cancellationToken: cancellationToken
        );
        while (await call.ResponseStream.MoveNext(cancellationToken))
        {
            moved();
            if (
                call.ResponseStream.Current is
                { HasSizeBytes: true, SizeBytes: >= 0 and <= PasticheLimits.MaxFileBytes and var sizeBytes }
            )
            {
                await VerifiedFile.WriteAsync(
                    path,
                    sum,
                    sizeBytes,
                    ContentOf(call.ResponseStream.ReadAllAsync(cancellationToken), sizeBytes, progress, moved),
                    cancellationToken
                );
                return sizeBytes;
            }
            progress.Show(
                "Fetching to the node",
                call.ResponseStream.Current.FetchedBytes,
                call.ResponseStream.Current.ExpectedBytes
            );
        }
        throw new InvalidDataException();
    }

    private static async IAsyncEnumerable<ReadOnlyMemory<byte>> ContentOf(
        IAsyncEnumerable<FileChunk> chunks,
        long sizeBytes,
        IProgressDisplay progress,
        Action moved
    )
    {
        var doneBytes = 0L;
        await foreach (var chunk in chunks)
        {
            moved();
            progress.Show("Downloading", doneBytes += chunk.Data.Length, sizeBytes);
            yield return chunk.Data.Memory;
        }
    }
}
