using System.Security.Cryptography;
using Crux.Plumbing;
using Google.Protobuf;

namespace Crux.Ingress.Tables;

/// <summary>The file <c>ingress/table1</c>: an <see cref="IngressTable"/>, followed by its SHA-256. Only the node's user can read it.</summary>
internal sealed class TableStore(string folder)
{
    private readonly string _path = Path.Combine(folder, "table1");

    /// <summary>Null if there is none, or it is damaged. The node then serves once group info answers.</summary>
    public IngressTable? Read()
    {
        try
        {
            var bytes = File.ReadAllBytes(_path).AsSpan();
            var length = bytes.Length - SHA256.HashSizeInBytes;
            var isWhole = length >= 0 && bytes[length..].SequenceEqual(SHA256.HashData(bytes[..length]));
            return isWhole && IngressTable.Parser.ParseFrom(bytes[..length]) is { Version: IngressKeys.Version } table
                ? table
                : null;
        }
        catch (Exception problem) when (problem is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }

    /// <summary>Returns why the disk does not have it; null if it does.</summary>
    /// <param name="table">Null removes the file, and so the private keys.</param>
    public string? Write(IngressTable? table)
    {
        try
        {
            if (table?.ToByteArray() is { } bytes)
            {
                Directory.CreateDirectory(folder, DurableFile.OwnerOnly | UnixFileMode.UserExecute);
                DurableFile.Replace(_path, [.. bytes, .. SHA256.HashData(bytes)]);
            }
            else if (File.Exists(_path))
            {
                File.Delete(_path);
            }
            return null;
        }
        catch (Exception problem) when (problem is IOException or UnauthorizedAccessException)
        {
            return problem.Message;
        }
    }
}
