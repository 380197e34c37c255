using System.Runtime.InteropServices;
using System.Security.Cryptography;
using System.Text;

namespace Crux.Ingress.Policies;

/// <summary>Checks a password against a hash of an htpasswd file.</summary>
/// <remarks>Thread-safe. The system's libcrypt knows all but Apache's own two kinds.</remarks>
internal static class PasswordHashes
{
    /// <summary>The size of libcrypt's <c>struct crypt_data</c>.</summary>
    private const int CryptDataBytes = 32_768;

    private const string Apache = "$apr1$",
        Sha1 = "{SHA}";
    private const string Alphabet = "./0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz";

    /// <summary>Not DES, which reads only eight characters, and can't be told from a password in clear text.</summary>
    private static readonly string[] OfLibcrypt = ["$2a$", "$2b$", "$2y$", "$5$", "$6$", "$y$", "$1$"];

    private static readonly Crypt? Libcrypt =
        NativeLibrary.TryLoad("libcrypt.so.1", out var library)
        && NativeLibrary.TryGetExport(library, "crypt_rn", out var address)
            ? Marshal.GetDelegateForFunctionPointer<Crypt>(address)
            : null;

    [UnmanagedFunctionPointer(CallingConvention.Cdecl)]
    private delegate nint Crypt(byte[] phrase, byte[] setting, nint data, int size);

    /// <summary>Whether this node can check such a hash.</summary>
    public static bool IsKnown(string hash) =>
        hash.StartsWith(Apache, StringComparison.Ordinal)
        || hash.StartsWith(Sha1, StringComparison.Ordinal)
        || (Libcrypt is not null && OfLibcrypt.Any(kind => hash.StartsWith(kind, StringComparison.Ordinal)));

    /// <summary>It may take a core for a second.</summary>
    public static bool Matches(byte[] password, string hash)
    {
        // C would end the password there.
        if (password.Contains((byte)0) || !IsKnown(hash))
            return false;
        var computed =
            hash.StartsWith(Apache, StringComparison.Ordinal) ? ApacheMd5(password, hash.Split('$')[2])
            : hash.StartsWith(Sha1, StringComparison.Ordinal)
                ? Sha1 + Convert.ToBase64String(CryptographicOperations.HashData(HashAlgorithmName.SHA1, password))
            : CallLibcrypt(password, hash);
        return CryptographicOperations.FixedTimeEquals(Encoding.UTF8.GetBytes(computed), Encoding.UTF8.GetBytes(hash));
    }

    // Empty if libcrypt refuses the hash.
    private static string CallLibcrypt(byte[] password, string hash)
    {
        var data = GC.AllocateArray<byte>(CryptDataBytes, pinned: true);
        var start = Marshal.UnsafeAddrOfPinnedArrayElement(data, 0);
        var result = Libcrypt!([.. password, 0], [.. Encoding.UTF8.GetBytes(hash), 0], start, data.Length);
        var text = Marshal.PtrToStringUTF8(result) ?? "";
        CryptographicOperations.ZeroMemory(data);
        return text;
    }

    // FreeBSD's MD5 crypt with Apache's prefix. It is the default of htpasswd.
    private static string ApacheMd5(byte[] password, string saltText)
    {
        const int Rounds = 1_000;
        var salt = Encoding.UTF8.GetBytes(saltText);
        var mixed = Md5([.. password, .. salt, .. password]);
        List<byte> first = [.. password, .. "$apr1$"u8, .. salt];
        first.AddRange(password.Select((_, place) => mixed[place % mixed.Length]));
        for (var bits = password.Length; bits > 0; bits >>= 1)
            first.Add(bits % 2 == 1 ? (byte)0 : password[0]);
        var digest = Md5([.. first]);
        for (var round = 0; round < Rounds; round++)
        {
            var (head, tail) = round % 2 == 1 ? (password, digest) : (digest, password);
            digest = Md5([.. head, .. round % 3 > 0 ? salt : [], .. round % 7 > 0 ? password : [], .. tail]);
        }
        var text = new StringBuilder($"{Apache}{saltText}$");
        foreach (
            var group in (int[][])
                [
                    [0, 6, 12],
                    [1, 7, 13],
                    [2, 8, 14],
                    [3, 9, 15],
                    [4, 10, 5],
                    [11],
                ]
        )
        {
            var value = group.Aggregate(0, (sum, place) => (sum << 8) | digest[place]);
            for (var digit = 0; digit <= group.Length; digit++, value >>= 6)
                text.Append(Alphabet[value % Alphabet.Length]);
        }
        return text.ToString();
    }

    private static byte[] Md5(byte[] data) => CryptographicOperations.HashData(HashAlgorithmName.MD5, data);
}
