using System.Security.Cryptography;
using Crux.Documents;
using Crux.Intent.Muster;
using Crux.Node.Security;
using Crux.Operations.Files;
using Crux.Pastiche.S3;
using Crux.Pastiche.S3.Keys;
using Google.Protobuf;

namespace Crux.Operations.S3;

/// <summary>Makes and signs S3 keys on the operator's machine. Only the chosen endpoints can read their secrets.</summary>
internal sealed class KeyIssuer(NodeConnection node, OperatorKey operatorKey, CancellationToken cancellationToken)
{
    public const string NoEndpoint =
        "No reachable node has an S3 endpoint. Start one with 'fulcrum run --s3 ADDRESS:PORT'.";

    private const int MaxApis = 64;

    private readonly S3Desk.S3DeskClient _desk = new(node.Invoker);

    public async Task<S3KeyJson> CreateAsync(
        string name,
        IReadOnlyList<string> apis,
        bool isReadOnly,
        IReadOnlyList<string> nodes
    )
    {
        if (apis.Prepend(name).FirstOrDefault(it => !NameRules.Holds(it)) is { } wrong)
            throw new Failure(ExitCode.Usage, $"'{wrong}' is not a name: it needs {NameRules.InWords}.");
        if (apis.Count > (isReadOnly ? 0 : MaxApis))
            throw new Failure(
                ExitCode.Usage,
                $"--publish takes at most {MaxApis} apis, and does not go with --read-only."
            );
        using var signingKey = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var secret = new KeySecret
        {
            SecretKey = KeyFormat.NewSecretKey(),
            SigningKey = ByteString.CopyFrom(signingKey.ExportPkcs8PrivateKey()),
        };
        var delegation = new Delegation
        {
            Name = name,
            PublicKey = ByteString.CopyFrom(signingKey.ExportSubjectPublicKeyInfo()),
            Apis = { apis },
        };
        var key = new KeyRecord
        {
            Name = name,
            AccessKey = KeyFormat.NewAccessKey(),
            ReadOnly = isReadOnly,
        };
        key.Delegation = isReadOnly ? ByteString.Empty : await SignAsync(MusterRules.DelegationKind, delegation);
        key.ForOperator = KeyFormat.Encrypt(secret, key.AccessKey, operatorKey.PublicKey, operatorKey.Signer);
        var endpoints = await StoreAsync(key, secret, nodes);
        return S3KeyJson.Of(key) with { SecretKey = secret.SecretKey, Endpoint = endpoints[0].Url };
    }

    /// <summary>Has further endpoints accept a key that this operator made.</summary>
    public async Task<S3KeyJson> ShareAsync(string name, IReadOnlyList<string> nodes)
    {
        var flockId = await GetFlockIdAsync();
        foreach (var signed in (await _desk.ListKeysAsync(new S3Empty(), node.WithinElection(cancellationToken))).Keys)
        {
            if (!KeyFormat.TryRead(signed.Document.Memory, out var document, out var key) || key.Name != name)
                continue;
            var isOwn =
                document.SignerKey.Span.SequenceEqual(operatorKey.PublicKey)
                && document.FindProblem(KeyFormat.Kind, flockId, _ => Machines.Flock.Authority.OperatorRole.Operate)
                    is null;
            if (!isOwn || KeyFormat.Decrypt(key.ForOperator, key.AccessKey, operatorKey.Signer) is not { } secret)
                throw new Failure(
                    ExitCode.Refused,
                    $"Only the operator who made the S3 key {name} can share it: {signed.Signer}. Make a new key instead."
                );
            await StoreAsync(key, secret, nodes);
            return S3KeyJson.Of(key);
        }
        throw new Failure(ExitCode.No, $"There is no S3 key named {name}. See 'crux s3 key ls'.");
    }

    // Any member can open an endpoint, so a key that publishes goes only to nodes that the operator has named or is talking to.
    private static List<S3Endpoint> Choose(List<S3Endpoint> all, IReadOnlyList<string> nodes, bool publishes)
    {
        if (all.Count == 0)
            throw new Failure(ExitCode.Refused, NoEndpoint);
        var choices = NameList.Brief(all.ConvertAll(endpoint => endpoint.Node));
        if (nodes.Count == 0)
        {
            return !publishes ? all
                : all.FindAll(endpoint => endpoint.IsSelf) is [_] own ? own
                : throw new Failure(
                    ExitCode.Usage,
                    $"Every node that accepts this key can publish with it. Name those that you trust with --on; endpoints are on {choices}."
                );
        }
        return
        [
            .. nodes.Select(name =>
                all.FindAll(endpoint => endpoint.Node == name) is [var only]
                    ? only
                    : throw new Failure(
                        ExitCode.Refused,
                        $"'{name}' does not name exactly one reachable node with an S3 endpoint. Endpoints are on {choices}. Name one of them."
                    )
            ),
        ];
    }

    private async Task<List<S3Endpoint>> StoreAsync(KeyRecord key, KeySecret secret, IReadOnlyList<string> nodes)
    {
        await GetFlockIdAsync();
        var all = await _desk.ListEndpointsAsync(new S3Empty(), node.WithinElection(cancellationToken));
        var endpoints = Choose([.. all.Endpoints], nodes, publishes: S3KeyJson.Of(key).Publishes.Count > 0);
        foreach (var endpoint in endpoints)
            key.ForEndpoints[endpoint.Node] = KeyFormat.Encrypt(
                secret,
                key.AccessKey,
                endpoint.PublicKey.Span,
                operatorKey.Signer
            );
        await _desk.PutKeyAsync(
            new SignedKey { Document = await SignAsync(KeyFormat.Kind, key) },
            node.WithinElection(cancellationToken)
        );
        return endpoints;
    }

    /// <summary>The node is asked once, within the connection's deadline, so call this before slow calls.</summary>
    private async Task<string> GetFlockIdAsync()
    {
        var flock = (await node.GetAuthorityAsync(cancellationToken)).Reply;
        return $"{flock.Bloc}/{flock.Flock}";
    }

    private async Task<ByteString> SignAsync(string kind, IMessage body) =>
        ByteString.CopyFrom(SignedDocument.Sign(operatorKey.Signer, kind, await GetFlockIdAsync(), body.ToByteArray()));
}
