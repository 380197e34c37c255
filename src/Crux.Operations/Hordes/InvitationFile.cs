using System.Security.Cryptography;
using System.Text;
using Crux.Hordes;
using Crux.Plumbing;
using Google.Protobuf;

namespace Crux.Operations.Hordes;

/// <summary>An invitation as text. White space in it does not matter, so it survives being pasted.</summary>
public static class InvitationFile
{
    public const int MaxBytes = 16 << 10;

    private const string Prefix = "crux-invitation-v1:";
    private const int SumBytes = 4;

    /// <exception cref="Failure">It can't be written.</exception>
    public static void Write(string path, Invitation invitation)
    {
        try
        {
            DurableFile.Create(path, Encoding.ASCII.GetBytes(Format(invitation)));
        }
        catch (Exception problem) when (problem is IOException or UnauthorizedAccessException)
        {
            throw new Failure(
                ExitCode.Refused,
                $"{path} can't be written: {problem.Message} Invite again with another --out."
            );
        }
    }

    public static string Format(Invitation invitation) =>
        $"{Prefix}{Convert.ToBase64String([.. SumOf(invitation.ToByteArray()), .. invitation.ToByteArray()])}\n";

    /// <summary>Null if it is none, or is damaged.</summary>
    public static Invitation? Parse(string text)
    {
        try
        {
            text = string.Concat(text.Where(c => !char.IsWhiteSpace(c)));
            return
                text.StartsWith(Prefix, StringComparison.Ordinal)
                && Convert.FromBase64String(text[Prefix.Length..]) is { Length: > SumBytes } bytes
                && bytes.AsSpan().StartsWith(SumOf(bytes[SumBytes..]))
                && Invitation.Parser.ParseFrom(bytes.AsSpan(SumBytes)) is { Inviter: not null } invitation
                ? invitation
                : null;
        }
        catch (Exception problem) when (problem is FormatException or InvalidProtocolBufferException)
        {
            return null;
        }
    }

    private static byte[] SumOf(byte[] bytes) => SHA256.HashData(bytes)[..SumBytes];
}
