using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Crux.System.Tests.Lab;

namespace Crux.System.Tests.Datacenter;

/// <summary>One etcd with TLS, as a site's store.</summary>
internal sealed class SiteEtcd
{
    private readonly LabHost _host;
    private readonly string _certificatePath,
        _keyPath,
        _url;
    private LabProcess? _process;

    public SiteEtcd(LabHost host, LabDirectory directory)
    {
        _host = host;
        _certificatePath = directory.In("etcd.pem");
        _keyPath = directory.In("etcd.key");
        _url = $"https://{host.Address}:2379";
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var names = new SubjectAlternativeNameBuilder();
        names.AddIpAddress(host.Address);
        var request = new CertificateRequest("CN=etcd", key, HashAlgorithmName.SHA256)
        {
            CertificateExtensions = { names.Build() },
        };
        using var certificate = request.CreateSelfSigned(
            DateTimeOffset.UtcNow.AddDays(-1),
            DateTimeOffset.UtcNow.AddDays(1)
        );
        File.WriteAllText(_certificatePath, certificate.ExportCertificatePem());
        File.WriteAllText(_keyPath, key.ExportPkcs8PrivateKeyPem());
    }

    /// <summary>What makes a node use it.</summary>
    public string[] Flags => ["--Etcd:Endpoints", _url, "--Etcd:CaFile", _certificatePath];

    public LabProcess Process => _process ?? throw new InvalidOperationException("etcd was never started.");

    public void Start() =>
        _process = _host.Start(
            "etcd",
            "etcd",
            [
                "--listen-client-urls",
                _url,
                "--advertise-client-urls",
                _url,
                "--cert-file",
                _certificatePath,
                "--key-file",
                _keyPath,
            ]
        );
}
