using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Amazon.Runtime;
using Amazon.S3;
using Crux.Documents;
using Crux.Node.Security;
using Crux.Node.Tests.Systems;
using Crux.Pastiche.Hosting;
using Crux.Pastiche.S3;
using Crux.Pastiche.S3.Hosting;
using Crux.Pastiche.S3.Keys;
using Crux.Store;
using Google.Protobuf;

namespace Crux.Pastiche.Tests.S3;

/// <summary>A sealed flock of two endpoints and one key. Node 1 serves plain HTTP, and node 2 TLS.</summary>
public sealed class S3Flock : IAsyncLifetime
{
    private const int Port = 23900;

    private static readonly PasticheOptions Timing = new()
    {
        MaintenancePeriod = TimeSpan.FromMilliseconds(500),
        CollectionGrace = TimeSpan.FromSeconds(2),
    };

    public S3Flock() =>
        Nodes = new SystemsFlock(
            new("info", it => new GroupInfoSystem(it)),
            new("pastiche", (it, earlier) => new PasticheSystem(it, earlier.Get<IGroupInfo>(), Timing)),
            new("s3", (it, earlier) =>
                new S3System(
                    it,
                    earlier.Get<IGroupInfo>(),
                    earlier.Get<PasticheSystem>(),
                    earlier.Find<IArtifactPublisher>()
                )
            )
        )
        {
            Configure = (node, options) =>
            {
                options.S3.Listen = $"{options.Address}:{Port}";
                options.S3.Certificate = node == 2 ? WriteCertificate(IPAddress.Parse(options.Address!)) : null;
                if (node == 1 && FirstQuota is not null)
                    options.Files.Quota = FirstQuota;
            },
        };

    /// <summary>The quota of the cache of node 1.</summary>
    public string? FirstQuota { get; init; }

    public string SecretKey { get; } = KeyFormat.NewSecretKey();

    public string AccessKey { get; private set; } = "";

    public string CertificatePath => Path.Join(Nodes.Folder, "s3.pem");

    internal SystemsFlock Nodes { get; }

    internal IGroupInfo Info => Nodes[1].GetSystem<IGroupInfo>();

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync()
    {
        Environment.SetEnvironmentVariable("AWS_EC2_METADATA_DISABLED", "true");
        await Nodes.StartAsync(2);
        await Nodes.SealAsync();
        await Task.WhenAll(Nodes.Nodes.Select(node => node.GetSystem<IGroupInfo>().WhenCreatedAsync(Cancel)));
        AccessKey = await AddKeyAsync(Nodes.Key);
    }

    /// <summary>Writes a key straight into group info, and returns its access key.</summary>
    public async Task<string> AddKeyAsync(OperatorKey signer, bool isReadOnly = false)
    {
        var key = new KeyRecord
        {
            Name = "test",
            AccessKey = KeyFormat.NewAccessKey(),
            ReadOnly = isReadOnly,
        };
        foreach (
            var endpoint in (
                await new S3Desk.S3DeskClient(Nodes.Connect(Nodes[1])).ListEndpointsAsync(
                    new S3Empty(),
                    cancellationToken: Cancel
                )
            ).Endpoints
        )
            key.ForEndpoints[endpoint.Node] = KeyFormat.Encrypt(
                new KeySecret { SecretKey = SecretKey },
                key.AccessKey,
                endpoint.PublicKey.Span,
                signer.Signer
            );
        await Info.CommitAsync(
            new(
                [],
                [
                    new(
                        KeyFormat.KeysPrefix + key.AccessKey,
                        SignedDocument.Sign(signer.Signer, KeyFormat.Kind, SystemsFlock.FlockId, key.ToByteArray())
                    ),
                ]
            ),
            Cancel
        );
        return key.AccessKey;
    }

    public string UrlOf(int node) => $"{(node == 2 ? "https" : "http")}://{Nodes[node].Address.ToIPAddress()}:{Port}";

    /// <param name="alter">Changes each body after it is signed.</param>
    public AmazonS3Client Client(
        int node = 1,
        string? accessKey = null,
        string? secretKey = null,
        Func<byte[], byte[]>? alter = null
    ) =>
        new(
            new BasicAWSCredentials(accessKey ?? AccessKey, secretKey ?? SecretKey),
            new AmazonS3Config
            {
                ServiceURL = UrlOf(node),
                AuthenticationRegion = "eu-west-1",
                ForcePathStyle = true,
                MaxErrorRetry = 0,
                HttpClientFactory = new Factory(() => Http(alter)),
            }
        );

    public HttpClient Http(Func<byte[], byte[]>? alter = null)
    {
        var policy = new X509ChainPolicy
        {
            TrustMode = X509ChainTrustMode.CustomRootTrust,
            RevocationMode = X509RevocationMode.NoCheck,
        };
        policy.CustomTrustStore.ImportFromPemFile(CertificatePath);
        return new HttpClient(
            new Altering(alter)
            {
                InnerHandler = new SocketsHttpHandler
                {
                    UseProxy = false,
                    SslOptions = { CertificateChainPolicy = policy },
                },
            }
        );
    }

    public string WriteCertificate(IPAddress address)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var (request, names) = (
            new CertificateRequest("CN=s3", key, HashAlgorithmName.SHA256),
            new SubjectAlternativeNameBuilder()
        );
        names.AddIpAddress(address);
        request.CertificateExtensions.Add(names.Build());
        using var certificate = request.CreateSelfSigned(
            DateTimeOffset.UtcNow.AddDays(-1),
            DateTimeOffset.UtcNow.AddDays(1)
        );
        File.WriteAllLines(CertificatePath, [certificate.ExportCertificatePem(), key.ExportPkcs8PrivateKeyPem()]);
        return CertificatePath;
    }

    public ValueTask DisposeAsync() => Nodes.DisposeAsync();

    private sealed class Factory(Func<HttpClient> create) : HttpClientFactory
    {
        public override HttpClient CreateHttpClient(IClientConfig clientConfig) => create();
    }

    private sealed class Altering(Func<byte[], byte[]>? alter) : DelegatingHandler
    {
        protected override async Task<HttpResponseMessage> SendAsync(
            HttpRequestMessage request,
            CancellationToken cancellationToken
        )
        {
            if (alter is not null && request.Content is { } original)
            {
                request.Content = new ByteArrayContent(alter(await original.ReadAsByteArrayAsync(cancellationToken)));
                foreach (var (name, values) in original.Headers)
                    request.Content.Headers.TryAddWithoutValidation(name, values);
            }
            return await base.SendAsync(request, cancellationToken);
        }
    }
}
