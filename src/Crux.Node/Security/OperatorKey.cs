using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Crux.Documents;
using Crux.Machines.Flock.Authority;
using Crux.Machines.Flock.Keys;
using Crux.Machines.Trust;
using Crux.Plumbing;
using Crux.Protos;

namespace Crux.Node.Security;

/// <summary>The operator's own key, P-256: signs what changes trust or intent. It stays with the operator and never goes to a node.</summary>
public sealed class OperatorKey : IDisposable
{
    /// <summary>Below a user's home: the key that <c>fulcrum init</c> writes, and that <c>crux</c> uses if none is named.</summary>
    public const string DefaultPath = ".config/crux/default.operator";

    private readonly ECDsa _key;

    private P256NodeSigner? _signer;

    private OperatorKey(ECDsa key) => _key = key;

    /// <summary>SubjectPublicKeyInfo (DER): what goes into the flock file.</summary>
    public byte[] PublicKey => _key.ExportSubjectPublicKeyInfo();

    /// <summary>Signs with this key; gone with it.</summary>
    public P256NodeSigner Signer => _signer ??= new P256NodeSigner(_key);

    /// <summary>Signs an order for the flock that a node tells of.</summary>
    public OperatorOrder Sign(OrderKind kind, GetAuthorityReply flock, ReadOnlySpan<byte> payload)
    {
        ArgumentNullException.ThrowIfNull(flock);
        var lineage = flock.Lineage.Length == Id128.SizeBytes ? Id128.Read(flock.Lineage.Span) : 0;
        var authority = new FlockAuthority(flock.Bloc, flock.Flock, lineage, flock.HighestSequence, flock.OperatorKey.Memory);
        var next = OrderNumbers.Next(flock.HighestSequence, DateTimeOffset.UtcNow.ToUnixTimeMilliseconds());
        var sequence = kind switch
        {
            OrderKind.Operators => OrderNumbers.Replacing(next, flock.RosterSequence, flock.CutOff),
            OrderKind.Rules => OrderNumbers.Replacing(next, flock.RulesSequence, flock.CutOff),
            _ => next,
        };
        var id = Id128.Read(RandomNumberGenerator.GetBytes(Id128.SizeBytes));
        return OperatorOrder.Sign(kind, authority, id, sequence, payload, Signer);
    }

    /// <summary>A certificate around the key, for connections to nodes: who holds the key is who the operator is.</summary>
    public X509Certificate2 Certify() => PinnedCertificate.Create(_key, "crux operator");

    /// <summary>This key for ECDH, to decrypt what was encrypted for its public half. The caller disposes it.</summary>
    public ECDiffieHellman ForAgreement() => ECDiffieHellman.Create(_key.ExportParameters(includePrivateParameters: true));

    /// <summary>A new key.</summary>
    public static OperatorKey Create() => new(ECDsa.Create(ECCurve.NamedCurves.nistP256));

    /// <summary>Reads a key from PKCS#8 PEM.</summary>
    /// <exception cref="IOException">The file can't be read.</exception>
    /// <exception cref="FormatException">Others can read the file, or it holds no P-256 key; the message says what to do.</exception>
    public static OperatorKey Read(string path)
    {
        var mode = File.GetUnixFileMode(path);
        if ((mode & DurableFile.Others) != 0)
        {
            throw new FormatException(
                $"The operator key {path} has mode {Convert.ToString((int)mode, 8).PadLeft(4, '0')}: others than its owner can read or change it. Run 'chmod 600 {path}'. "
                + "If somebody may have read it, make a new flock file and key with 'crux secret new'.");
        }
        var key = EcKeyFile.Read(path);
        return key is not null ? new(key) : throw new FormatException(
            $"{path} holds no operator key: a P-256 private key in PKCS#8 PEM is needed. Give the NAME.operator file that 'crux secret new' made.");
    }

    /// <summary>Writes the key as PKCS#8 PEM, mode 0600, whole or not at all.</summary>
    /// <exception cref="IOException">Something is there already, or the disk refuses.</exception>
    /// <param name="path">Where it goes.</param>
    /// <param name="heading">Lines of ASCII before the key, which readers of PEM skip.</param>
    public void Write(string path, string heading = "") => DurableFile.Create(path, Encoding.ASCII.GetBytes(heading + _key.ExportPkcs8PrivateKeyPem() + "\n"));

    /// <summary>Writes the public half as PEM: what the holder of the root key is given.</summary>
    /// <exception cref="IOException">Something is there already, or the disk refuses.</exception>
    public void WritePublic(string path) => DurableFile.Create(path, Encoding.ASCII.GetBytes(_key.ExportSubjectPublicKeyInfoPem() + "\n"));

    /// <summary>Reads the public half of a key from PEM, as SubjectPublicKeyInfo (DER).</summary>
    /// <exception cref="IOException">The file can't be read.</exception>
    /// <exception cref="FormatException">It holds no public P-256 key; the message says what to do.</exception>
    public static byte[] ReadPublic(string path)
    {
        var text = File.ReadAllText(path);
        if (PemEncoding.TryFind(text, out var fields) && text[fields.Label] == "PUBLIC KEY" && Convert.FromBase64String(text[fields.Base64Data]) is var key && P256Keys.IsPublicKey(key))
            return key;
        throw new FormatException(
            $"{path} holds no operator's public key: a P-256 public key in PEM is needed. Give the NAME.operator.pub file that 'crux operator key NAME' made; the NAME.operator beside it is secret, and stays where it is.");
    }

    /// <inheritdoc/>
    public void Dispose() => _key.Dispose();
}
