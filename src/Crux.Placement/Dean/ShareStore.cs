using System.Security.Cryptography;
using Crux.Node.Security;
using Crux.Scheduling;
using Crux.Scheduling.Dean;
using Google.Protobuf;

namespace Crux.Placement.Dean;

/// <summary>The file <c>dean/share</c> in the flock's state folder: a <see cref="StoredShare"/>, followed by its SHA-256.</summary>
internal sealed class ShareStore(string flockDirectory)
{
    private readonly string _path = Path.Combine(flockDirectory, "dean", "share");

    /// <summary>The share; null if there is none or it can't be used, and in that case <paramref name="problem"/> says why.</summary>
    public StoredShare? Read(out string? problem)
    {
        problem = null;
        try
        {
            if (!DurableFile.IsThere(_path))
                return null;
            var bytes = File.ReadAllBytes(_path).AsSpan();
            var length = bytes.Length - SHA256.HashSizeInBytes;
            if (length < 0 || !bytes[length..].SequenceEqual(SHA256.HashData(bytes[..length])))
                throw new IOException("Its checksum is wrong.");
            var share = StoredShare.Parser.ParseFrom(bytes[..length]);
            return share.Version == DeanShare.Version ? share : throw new IOException($"It has format {share.Version}, of a newer fulcrum.");
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            problem = $"{_path} can't be used: {failure.Message} Running instances are left alone until proctor sends this node its share again.";
            return null;
        }
    }

    /// <summary>Returns why the share is not on disk; null if it is.</summary>
    public string? Write(StoredShare share)
    {
        try
        {
            Directory.CreateDirectory(Path.GetDirectoryName(_path)!);
            var bytes = share.ToByteArray();
            DurableFile.Replace(_path, [.. bytes, .. SHA256.HashData(bytes)]);
            return null;
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            return $"{_path} can't be written, so this node takes no new instances. Free some space on its disk. ({failure.Message})";
        }
    }
}
