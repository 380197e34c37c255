using System.Security.Cryptography;
using Crux.Contracts.Files;
using Crux.Linux;
using Crux.Plumbing;

namespace Crux.Pastiche.Cache;

/// <summary>Writes a file that appears only when it is complete, matches its checksum and is on disk.</summary>
public static class VerifiedFile
{
    private const int BufferBytes = 256 << 10;

    /// <summary>Whether <paramref name="path"/> is free or a regular file. A rename would replace a link or a device instead of writing to it.</summary>
    public static bool CanReplace(string path) =>
        new FileInfo(path).LinkTarget is null && (!Path.Exists(path) || Posix.IsRegularFile(path));

    /// <summary>Writes <paramref name="content"/> to a temporary file in the same directory, and renames it to <paramref name="path"/>. A failure leaves nothing behind.</summary>
    /// <exception cref="InvalidDataException">The content has another size or checksum.</exception>
    /// <exception cref="IOException">The disk is full or refuses.</exception>
    public static async Task WriteAsync(
        string path,
        Checksum sum,
        long sizeBytes,
        IAsyncEnumerable<ReadOnlyMemory<byte>> content,
        CancellationToken cancellationToken
    )
    {
        var directory = Path.GetDirectoryName(Path.GetFullPath(path))!;
        var temporary = Path.Join(directory, $".crux-{Path.GetRandomFileName()}.tmp");
        try
        {
            // Preallocation makes a full disk fail before the transfer, and keeps the space while it lasts.
            var options = new FileStreamOptions
            {
                Mode = FileMode.CreateNew,
                Access = FileAccess.Write,
                BufferSize = BufferBytes,
                PreallocationSize = sizeBytes,
            };
            await using (var file = new FileStream(temporary, options))
            {
                if (await CopyAsync(content, file, sizeBytes, cancellationToken) != sum || file.Position != sizeBytes)
                    throw Mismatch();
                await Disk.RunAsync(() => DurableFile.Flush(file, path));
            }
            File.Move(temporary, path, overwrite: true);
            await Disk.RunAsync(() => Posix.FlushDirectory(directory));
        }
        catch (UnauthorizedAccessException problem)
        {
            throw new IOException(problem.Message, problem);
        }
        finally
        {
            if (File.Exists(temporary))
                File.Delete(temporary);
        }
    }

    private static async Task<Checksum> CopyAsync(
        IAsyncEnumerable<ReadOnlyMemory<byte>> content,
        FileStream file,
        long sizeBytes,
        CancellationToken cancellationToken
    )
    {
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        await foreach (var chunk in content.WithCancellation(cancellationToken))
        {
            if (chunk.Length > sizeBytes - file.Position)
                throw Mismatch();
            hash.AppendData(chunk.Span);
            await file.WriteAsync(chunk, cancellationToken);
        }
        return Checksum.FromHash(hash.GetHashAndReset());
    }

    private static InvalidDataException Mismatch() => new("The bytes do not match their checksum.");
}
