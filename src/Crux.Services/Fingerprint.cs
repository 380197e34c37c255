using System.Security.Cryptography;
using Google.Protobuf;

namespace Crux.Services;

/// <summary>What a stream keeps of its last answer, to tell whether the next is news. The answer itself may be megabytes, and there are thousands of streams.</summary>
internal readonly record struct Fingerprint(UInt128 Hash)
{
    public static Fingerprint Of(IMessage answer)
    {
        using var sha = SHA256.Create();
        using (var hashing = new CryptoStream(Stream.Null, sha, CryptoStreamMode.Write))
            answer.WriteTo(hashing);
        return new(BitConverter.ToUInt128(sha.Hash));
    }
}
