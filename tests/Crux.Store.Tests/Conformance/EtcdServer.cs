using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Crux.Node.Systems;

namespace Crux.Store.Tests.Conformance;

/// <summary>A real etcd on loopback, which demands a client certificate.</summary>
internal sealed class EtcdServer : IDisposable
{
    // An address of this process alone, so that no other program takes a port between its choice and its use.
    private static readonly IPAddress Address = new([
        127,
        191,
        (byte)(Environment.ProcessId >> 8),
        (byte)Environment.ProcessId,
    ]);

    private readonly string _folder = Directory.CreateTempSubdirectory("crux-etcd-").FullName;
    private readonly string _url = $"https://{FreeEndpoint()}",
        _peerUrl = $"http://{FreeEndpoint()}";
    private Process? _process;

    public EtcdServer()
    {
        using var authority = Issue("ca", null);
        Issue("server", authority).Dispose();
        Issue("client", authority).Dispose();
        Issue("other-ca", null).Dispose();
        Start();
    }

    /// <summary>Nothing listens at the second endpoint.</summary>
    public EtcdOptions Options =>
        new()
        {
            Endpoints = $"{_url}, https://{FreeEndpoint()}",
            CaFile = PathOf("ca.pem"),
            CertFile = PathOf("client.pem"),
            KeyFile = PathOf("client.key"),
        };

    public string PathOf(string file) => Path.Combine(_folder, file);

    public void Start()
    {
        string[] arguments =
        [
            "--data-dir",
            PathOf("data"),
            "--listen-client-urls",
            _url,
            "--advertise-client-urls",
            _url,
            "--listen-peer-urls",
            _peerUrl,
            "--initial-advertise-peer-urls",
            _peerUrl,
            "--initial-cluster",
            $"default={_peerUrl}",
            "--heartbeat-interval",
            "20",
            "--election-timeout",
            "200",
            "--client-cert-auth",
            "--trusted-ca-file",
            PathOf("ca.pem"),
            "--cert-file",
            PathOf("server.pem"),
            "--key-file",
            PathOf("server.key"),
        ];
        _process = Process.Start(
            new ProcessStartInfo("etcd", arguments) { RedirectStandardOutput = true, RedirectStandardError = true }
        )!;
        _process.BeginOutputReadLine();
        _process.BeginErrorReadLine();
    }

    public void Kill()
    {
        _process?.Kill();
        _process?.WaitForExit();
        _process?.Dispose();
        _process = null;
    }

    public void Dispose()
    {
        Kill();
        Directory.Delete(_folder, recursive: true);
    }

    private static EndPoint FreeEndpoint()
    {
        using var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        socket.Bind(new IPEndPoint(Address, 0));
        return socket.LocalEndPoint!;
    }

    private X509Certificate2 Issue(string name, X509Certificate2? issuer)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var (request, names, now) = (
            new CertificateRequest($"CN={name}", key, HashAlgorithmName.SHA256),
            new SubjectAlternativeNameBuilder(),
            DateTimeOffset.UtcNow
        );
        names.AddIpAddress(Address);
        request.CertificateExtensions.Add(
            issuer is null ? X509BasicConstraintsExtension.CreateForCertificateAuthority() : names.Build()
        );
        var certificate = issuer is null
            ? request.CreateSelfSigned(now.AddDays(-2), now.AddDays(2))
            : request.Create(issuer, now.AddDays(-1), now.AddDays(1), [(byte)name[0]]);
        File.WriteAllText(PathOf($"{name}.pem"), certificate.ExportCertificatePem());
        File.WriteAllText(PathOf($"{name}.key"), key.ExportPkcs8PrivateKeyPem());
        return certificate;
    }
}
