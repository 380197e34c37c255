using System.Security.Cryptography;
using Crux.Contracts;
using Crux.Store.Wire;
using Google.Protobuf;

namespace Crux.Store.Recovery;

/// <summary>A backup file: a magic with the version, a <see cref="Backup"/>, and the SHA-256 of that message.</summary>
public static class BackupCodec
{
    /// <summary>No backup that can be restored is larger.</summary>
    public const int MaxBytes = InfoLimits.MaxStoreBytes + (1 << 20);

    private static ReadOnlySpan<byte> Magic => "CRUXBACKUP1\n"u8;

    /// <summary>Whether it is within the store's limit. etcd can hold more.</summary>
    public static bool Fits(Backup backup) =>
        backup.Items.Sum(item => State.InfoState.SizeOf(item.Key, item.Value)) <= InfoLimits.MaxStoreBytes;

    /// <summary>The file's bytes.</summary>
    public static byte[] Write(Backup backup)
    {
        var body = backup.ToByteArray();
        return [.. Magic, .. body, .. SHA256.HashData(body)];
    }

    /// <summary>Reads a file's bytes.</summary>
    /// <exception cref="InvalidDataException">They are no intact backup. The message is a clause.</exception>
    public static Backup Read(ReadOnlySpan<byte> bytes)
    {
        if (!bytes.StartsWith(Magic))
            throw new InvalidDataException(
                bytes.StartsWith(Magic[..^2])
                    ? "a newer crux wrote it, or it was copied as text"
                    : "it is not a file from 'crux info backup'"
            );
        var end = bytes.Length - SHA256.HashSizeInBytes;
        return
            end >= Magic.Length
            && bytes[end..].SequenceEqual(SHA256.HashData(bytes[Magic.Length..end]))
            && Backup.Parser.TryParse(bytes[Magic.Length..end]) is { } backup
            ? backup
            : throw new InvalidDataException("it is damaged or incomplete");
    }
}
