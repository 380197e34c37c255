using System.Formats.Tar;
using System.Security.Cryptography;
using Crux.Operations.Files;
using Crux.Pastiche;
using Grpc.Core;

namespace Crux.Operations.Lists;

/// <summary>A random text at the start of a folder's archive. Without it, the role <c>view</c> could test guesses of the content against the checksum.</summary>
/// <remarks>It is stored nowhere else, so only those who may read the archive know it. The next apply reads it there, and gets the same checksum.</remarks>
internal sealed record ArchiveSalt(string Text)
{
    /// <summary>That is 120 bits, and fits into the field for the owner's name.</summary>
    private const int HexDigits = 30;

    private const int HeaderBytes = 512;

    public static ArchiveSalt Create() => new(RandomNumberGenerator.GetHexString(HexDigits, lowercase: true));

    /// <summary>That of a stored archive; null if it has none, or no reachable node holds it.</summary>
    /// <exception cref="RpcException">With <see cref="StatusCode.PermissionDenied"/> if the caller may not read it.</exception>
    public static Task<ArchiveSalt?> FetchAsync(
        Session session,
        string checksum,
        CancellationToken cancellationToken
    ) =>
        StallGuard.RunAsync(
            session,
            async (moved, token) =>
            {
                using var call = new FileDesk.FileDeskClient(session.Node.Invoker).Get(
                    new FileRequest { Checksum = checksum },
                    cancellationToken: token
                );
                List<byte> start = [];
                try
                {
                    while (start.Count < HeaderBytes && await call.ResponseStream.MoveNext(token))
                    {
                        moved();
                        start.AddRange(call.ResponseStream.Current.Data.Take(HeaderBytes));
                    }
                }
                catch (RpcException missing) when (missing.StatusCode == StatusCode.NotFound)
                {
                    return null;
                }
                return Read([.. start]);
            },
            cancellationToken
        );

    /// <summary>The tar header of the folder itself, whose owner has the salt as its name. Unpacking ignores owners.</summary>
    public byte[] ToHeader()
    {
        using var tar = new MemoryStream();
        using (var writer = new TarWriter(tar, TarEntryFormat.Gnu, leaveOpen: true))
        {
            var root = new GnuTarEntry(TarEntryType.Directory, "./")
            {
                UserName = Text,
                ModificationTime = DateTimeOffset.UnixEpoch,
            };
            writer.WriteEntry(root);
        }
        return tar.ToArray()[..HeaderBytes];
    }

    private static ArchiveSalt? Read(byte[] start)
    {
        using var reader = new TarReader(new MemoryStream(start));
        try
        {
            return reader.GetNextEntry() is GnuTarEntry { Name: "./", UserName: { Length: HexDigits } text }
                ? new(text)
                : null;
        }
        catch (Exception problem) when (problem is InvalidDataException or EndOfStreamException or FormatException)
        {
            return null;
        }
    }
}
