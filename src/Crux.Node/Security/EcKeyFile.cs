using System.Security.Cryptography;
using Crux.Documents;

namespace Crux.Node.Security;

/// <summary>P-256 private keys in PKCS#8 PEM files.</summary>
internal static class EcKeyFile
{
    /// <summary>The key in the file, or null where the file holds anything but one P-256 private key.</summary>
    /// <exception cref="IOException">The file can't be read.</exception>
    public static ECDsa? Read(string path)
    {
        var key = ECDsa.Create();
        try
        {
            key.ImportFromPem(File.ReadAllText(path));
            // A public key imports as well; only a private one exports its D.
            if (P256Keys.IsP256(key) && key.ExportParameters(includePrivateParameters: true).D is not null)
                return key;
        }
        catch (Exception problem) when (problem is CryptographicException or ArgumentException or PlatformNotSupportedException)
        {
            // Damaged: the caller says what to do.
        }
        key.Dispose();
        return null;
    }
}
