using System.Security.Cryptography;
using Crux.Contracts.Files;
using Crux.Pastiche;
using Google.Protobuf;
using Grpc.Core;

namespace Crux.Operations.Files;

/// <summary>Local bytes with their checksum, ready to be put into pastiche.</summary>
public sealed class Upload : IDisposable
{
    private readonly FileStream _content;

    private Upload(FileStream content, Checksum sum) =>
        (_content, Checksum, SizeBytes) = (content, sum, content.Position);

    public Checksum Checksum { get; }

    public long SizeBytes { get; }

    /// <summary>A file as it is. A pipe is copied to a temporary file first, because the checksum is sent before the content.</summary>
    public static async Task<Upload> OfFileAsync(
        string path,
        IProgressDisplay progress,
        CancellationToken cancellationToken
    )
    {
        if (Directory.Exists(path))
            throw new Failure(
                ExitCode.Usage,
                $"{path} is a directory. Name a file, or use 'crux publish' for a program."
            );
        FileStream file;
        try
        {
            file = File.OpenRead(path);
        }
        catch (Exception problem) when (problem is IOException or UnauthorizedAccessException)
        {
            throw new Failure(
                ExitCode.Refused,
                Path.Exists(path)
                    ? $"{path} can't be read: {problem.Message}"
                    : $"There is no file at {path}. Check the path."
            );
        }
        if (file.CanSeek)
            return Hash(file, progress, cancellationToken);
        await using (file)
            return await OfOutputAsync(
                spool => file.CopyToAsync(spool, cancellationToken),
                progress,
                cancellationToken
            );
    }

    /// <summary>What <paramref name="write"/> writes, kept in a temporary file.</summary>
    public static async Task<Upload> OfOutputAsync(
        Func<Stream, Task> write,
        IProgressDisplay progress,
        CancellationToken cancellationToken
    )
    {
        var path = Path.GetTempFileName();
        var spool = new FileStream(path, FileMode.Open, FileAccess.ReadWrite);
        // Without a name it disappears with the process, however that ends.
        File.Delete(path);
        try
        {
            await write(spool);
            spool.Position = 0;
        }
        catch
        {
            await spool.DisposeAsync();
            throw;
        }
        return Hash(spool, progress, cancellationToken);
    }

    /// <summary>Sends the bytes unless the node has them, and returns when enough nodes have them on disk.</summary>
    /// <param name="isPrivate">Whether the role view may not get the file.</param>
    /// <returns>The names of those nodes.</returns>
    public Task<IReadOnlyList<string>> SendAsync(
        Session session,
        NodeConnection node,
        FileMarks marks,
        IProgressDisplay progress,
        CancellationToken cancellationToken,
        bool isPrivate = false
    ) =>
        StallGuard.RunAsync<IReadOnlyList<string>>(
            session,
            async (moved, token) =>
            {
                using var call = new FileDesk.FileDeskClient(node.Invoker).Put(cancellationToken: token);
                await TryWriteAsync(
                    call,
                    new PutRequest
                    {
                        Header = new HeldFile
                        {
                            Checksum = Checksum.ToString(),
                            SizeBytes = SizeBytes,
                            Marks = (uint)marks,
                        },
                        IsPrivate = isPrivate,
                    }
                );
                if (await call.ResponseStream.MoveNext(token) && call.ResponseStream.Current.SendContent)
                    await SendContentAsync(call, progress, moved);
                await call.RequestStream.CompleteAsync();
                return (await FollowAsync(session, call.ResponseStream.ReadAllAsync(token), progress, moved)).Holders;
            },
            cancellationToken
        );

    /// <summary>Shows the node's progress until enough nodes have the file.</summary>
    public static async Task<(long SizeBytes, IReadOnlyList<string> Holders)> FollowAsync(
        Session session,
        IAsyncEnumerable<PutReply> replies,
        IProgressDisplay progress,
        Action moved
    )
    {
        var last = new PutReply();
        await foreach (var reply in replies)
        {
            moved();
            last = reply;
            if (reply.Holders.Count == 0)
                progress.Show("Fetching", reply.DoneBytes, reply.SizeBytes);
            else
                progress.Show($"Copying to other nodes; held by {string.Join(", ", reply.Holders)}");
        }
        progress.Dispose();
        if (last.Warning.Length > 0)
            Warn(session, last.Warning);
        return (last.SizeBytes, [.. last.Holders.Order(NaturalOrder.Instance)]);
    }

    public void Dispose() => _content.Dispose();

    // Scripts take the checksum from stdout, so it carries nothing else.
    private static void Warn(Session session, string warning)
    {
        if (session.Caller.IsProgram)
            session.Warn(warning);
        else
            session.Caller.LogWarning(warning);
    }

    // Reads are synchronous here: an asynchronous one changes threads for every chunk.
    private static Upload Hash(FileStream content, IProgressDisplay progress, CancellationToken cancellationToken)
    {
        try
        {
            using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
            var (buffer, totalBytes) = (new byte[PasticheLimits.ChunkBytes], content.Length);
            while (content.Read(buffer) is > 0 and var read)
            {
                cancellationToken.ThrowIfCancellationRequested();
                if (Math.Max(totalBytes, content.Position) > PasticheLimits.MaxFileBytes)
                    throw new Failure(
                        ExitCode.Refused,
                        $"The file is larger than {PasticheLimits.MaxFileBytes >> 30} GiB, which is the limit. Split it."
                    );
                hash.AppendData(buffer, 0, read);
                progress.Show("Reading", content.Position, totalBytes);
            }
            return new Upload(content, Checksum.FromHash(hash.GetHashAndReset()));
        }
        catch
        {
            content.Dispose();
            throw;
        }
    }

    // A write fails when the node has ended the call. The reason is in the replies, which are read next.
    private static async Task<bool> TryWriteAsync(AsyncDuplexStreamingCall<PutRequest, PutReply> call, PutRequest part)
    {
        try
        {
            await call.RequestStream.WriteAsync(part);
            return true;
        }
        catch (Exception problem) when (problem is RpcException or IOException or InvalidOperationException)
        {
            return false;
        }
    }

    private async Task SendContentAsync(
        AsyncDuplexStreamingCall<PutRequest, PutReply> call,
        IProgressDisplay progress,
        Action moved
    )
    {
        var buffer = new byte[PasticheLimits.ChunkBytes];
        _content.Position = 0;
        while (
            _content.Read(buffer) is > 0 and var read
            && await TryWriteAsync(
                call,
                new PutRequest { Data = UnsafeByteOperations.UnsafeWrap(buffer.AsMemory(0, read)) }
            )
        )
        {
            moved();
            progress.Show("Uploading", _content.Position, SizeBytes);
        }
    }
}
