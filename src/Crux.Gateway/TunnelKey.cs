using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Crux.Plumbing;
using Google.Protobuf;

namespace Crux.Gateway;

/// <summary>The key that a node's gateway shows in tunnels. The daemons exchange its pin over their own TLS connection.</summary>
/// <remarks>It is stored, so that it outlasts a restart of the daemon or of the gateway.</remarks>
public static class TunnelKey
{
    public const uint Version = 1;

    /// <summary>A longer request or reply ends the tunnel.</summary>
    public const int MaxMessageBytes = 4096;

    /// <summary>For the daemon: makes the key if it is missing, and returns its pin.</summary>
    /// <param name="renew">Whether to replace it. A full disk leaves the old one.</param>
    public static ByteString Prepare(GatewayFolder folder, bool renew)
    {
        try
        {
            using var fresh = ECDsa.Create(ECCurve.NamedCurves.nistP256);
            if (renew || !File.Exists(folder.KeyFile))
                DurableFile.Replace(folder.KeyFile, fresh.ExportPkcs8PrivateKey());
        }
        catch (IOException) when (File.Exists(folder.KeyFile))
        {
            // The old one will do.
        }
        using var certificate = Load(folder);
        return PinOf(certificate);
    }

    public static X509Certificate2 Load(GatewayFolder folder)
    {
        using var key = ECDsa.Create();
        key.ImportPkcs8PrivateKey(File.ReadAllBytes(folder.KeyFile), out _);
        return PinnedCertificate.Create(key, "crux tunnel");
    }

    public static ByteString PinOf(X509Certificate2 certificate) =>
        UnsafeByteOperations.UnsafeWrap(PinnedCertificate.PinOf(certificate));
}
