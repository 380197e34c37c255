using System.Security.Cryptography;
using System.Text;
using Crux.Contracts.Info;
using Crux.Machines.Flock.Authority;
using Crux.Machines.Flock.Keys;
using Crux.Node.Systems;
using Crux.Pastiche.Cache;
using Crux.Plumbing;
using Crux.Store;

namespace Crux.Pastiche.S3.Keys;

/// <summary>An endpoint's own key pair, and the S3 keys that it opens with it. Each request reads its key from group info, so a removal takes effect at once.</summary>
/// <remarks>Thread-safe.</remarks>
internal sealed class KeyRing : IDisposable
{
    /// <summary>Look-ups at once; others wait. Callers are not authenticated yet, and the node's other systems need group info too.</summary>
    private const int MaxLookups = 4;

    private readonly IGroupInfo _info;
    private readonly Lock _gate = new();
    private readonly NodeContext _node;
    private readonly P256NodeSigner _own;
    private readonly SemaphoreSlim _lookups = new(MaxLookups);
    private readonly Dictionary<string, (ReadOnlyMemory<byte> Raw, Id128 Signer, Credential Credential)> _opened = [];

    // For the opened keys. Requests that arrive together share one read.
    private readonly Dictionary<string, SharedCall<InfoEntry?>> _reads = [];

    public KeyRing(NodeContext node, IGroupInfo info, string folder)
    {
        _info = info;
        _node = node;
        var path = Path.Join(Disk.MakeDirectory(folder), "endpoint.key");
        var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        if (DurableFile.IsThere(path))
            key.ImportFromPem(File.ReadAllText(path));
        else
            DurableFile.Create(path, Encoding.ASCII.GetBytes(key.ExportPkcs8PrivateKeyPem()));
        _own = new P256NodeSigner(key);
    }

    public ReadOnlySpan<byte> PublicKey => _own.PublicKey.Span;

    /// <exception cref="S3Exception">This endpoint does not accept the key.</exception>
    public async Task<Credential> FindAsync(string accessKey, CancellationToken cancellationToken)
    {
        SharedCall<InfoEntry?>? shared;
        lock (_gate)
            shared = _reads.GetValueOrDefault(accessKey);
        var stored = await (shared?.RunAsync(cancellationToken) ?? ReadAsync(accessKey, cancellationToken));
        lock (_gate)
            return Open(accessKey, stored?.Value ?? default);
    }

    public void Dispose() => _own.Dispose();

    private static S3Exception Unknown(string message) => new(403, "InvalidAccessKeyId", message);

    private async Task<InfoEntry?> ReadAsync(string accessKey, CancellationToken cancellationToken)
    {
        await _lookups.WaitAsync(cancellationToken);
        try
        {
            return KeyFormat.IsAccessKey(accessKey)
                ? await _info.GetAsync(KeyFormat.KeysPrefix + accessKey, cancellationToken)
                : null;
        }
        finally
        {
            _lookups.Release();
        }
    }

    private Credential Open(string accessKey, ReadOnlyMemory<byte> raw)
    {
        if (
            _opened.TryGetValue(accessKey, out var known)
            && known.Raw.Span.SequenceEqual(raw.Span)
            && _node.Operators.RoleOf(known.Signer) >= OperatorRole.Operate
        )
            return known.Credential;
        if (!KeyFormat.TryRead(raw, out var document, out var record) || record.AccessKey != accessKey)
            throw Unknown("There is no such access key. Make one with 'crux s3 key new NAME'.");
        if (document.FindProblem(KeyFormat.Kind, _node.Facts.FlockId, _node.Operators.RoleOf) is { } problem)
            throw Unknown($"The access key is not valid: {problem}.");
        var secret = record
            .ForEndpoints.Values.Select(encrypted => KeyFormat.Decrypt(encrypted, accessKey, _own))
            .FirstOrDefault(it => it is not null)
            ?? throw Unknown(
                $"The access key was made for other endpoints. Run 'crux s3 key share {record.Name} --on {_node.Facts.Name}'."
            );
        if (_opened.Count > S3Limits.MaxAccessKeys)
        {
            _opened.Clear();
            _reads.Clear();
        }
        _reads.TryAdd(accessKey, new(() => ReadAsync(accessKey, CancellationToken.None)));
        return (_opened[accessKey] = (raw, document.Signer, new Credential(record, secret))).Credential;
    }
}
