using System.Runtime.InteropServices;
using System.Security.Cryptography;

namespace Crux.Simulator.Flock;

/// <summary>
/// SHA-256 of a few blocks, by the plain functions of the OpenSSL that .NET uses. The way through its providers makes and frees a context for each
/// hash, and takes several times as long as the hashing. Where those functions are missing, .NET does it.
/// </summary>
internal static unsafe class QuickSha256
{
    // SHA256_CTX has 112.
    private const int ContextBytes = 128;

    private static readonly nint Library = NativeLibrary.TryLoad("libcrypto.so.3", out var library) ? library : 0;
    private static readonly nint Init = Export("SHA256_Init"), Update = Export("SHA256_Update"), Final = Export("SHA256_Final");

    /// <summary>Writes the hash of <paramref name="text"/>.</summary>
    public static void Hash(ReadOnlySpan<byte> text, Span<byte> hash)
    {
        if (Init == 0 || Update == 0 || Final == 0)
        {
            SHA256.HashData(text, hash);
            return;
        }
        var context = stackalloc ulong[ContextBytes / sizeof(ulong)];
        fixed (byte* source = text, target = hash[..SHA256.HashSizeInBytes])
        {
            ((delegate* unmanaged[SuppressGCTransition]<void*, int>)Init)(context);
            ((delegate* unmanaged[SuppressGCTransition]<void*, byte*, nuint, int>)Update)(context, source, (nuint)text.Length);
            ((delegate* unmanaged[SuppressGCTransition]<byte*, void*, int>)Final)(target, context);
        }
    }

    private static nint Export(string name) => Library != 0 && NativeLibrary.TryGetExport(Library, name, out var address) ? address : 0;
}
