using System.Diagnostics;
using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Crux.Hollow.Site;
using Crux.System.Tests.Lab;

namespace Crux.Bench.Datacenter;

/// <summary>etcd, kube-apiserver and kube-scheduler on the loopback of a host of their own, with fake nodes.</summary>
internal sealed class KubernetesSite(NetLab lab, SiteLayout layout, CancellationToken cancellationToken)
{
    private const string Token = "bench";

    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(15);

    private static readonly string Servers = Path.Join(Programs.Root, "artifacts/kubernetes/bin");

    private readonly List<LabProcess> _servers = [];

    private string Certificate => lab.Directory.In("server.pem");

    private string Key => lab.Directory.In("server.key");

    /// <summary>Returns when the nodes are registered, and the scheduler has started.</summary>
    public async Task StartAsync()
    {
        WriteKeys();
        var tokens = Write("tokens.csv", $"{Token},bench,1,system:masters");
        Start("etcd", $"--data-dir={lab.Directory.In("etcd")}");
        Start(
            "kube-apiserver",
            "--etcd-servers=http://127.0.0.1:2379",
            "--bind-address=127.0.0.1",
            $"--advertise-address={lab.Hosts[0].Address}",
            "--service-cluster-ip-range=192.168.99.0/24",
            $"--tls-cert-file={Certificate}",
            $"--tls-private-key-file={Key}",
            $"--token-auth-file={tokens}",
            "--service-account-issuer=bench",
            $"--service-account-key-file={Key}",
            $"--service-account-signing-key-file={Key}",
            // Without a controller manager, nothing would make the account or remove the taint.
            "--disable-admission-plugins=ServiceAccount,TaintNodesByCondition",
            "--enable-priority-and-fairness=false",
            "--max-requests-inflight=0",
            "--max-mutating-requests-inflight=0"
        );
        await RunAsync("nodes");
        var scheduler = Start("kube-scheduler", $"--config={WriteSchedulerSettings()}", "--secure-port=0");
        await Eventually.HoldsAsync(
            Limit,
            () => scheduler.Error.Contains("Starting Kubernetes", StringComparison.Ordinal) ? null : scheduler.Story,
            cancellationToken
        );
    }

    /// <summary>Creates the pods, and returns when all are reported ready.</summary>
    /// <returns>The wall time, the CPU time of each server, and how the pods are spread.</returns>
    public async Task<(double Seconds, List<(string Name, double Seconds)> Cpu, string Spread)> PlaceAsync()
    {
        var before = _servers.ConvertAll(server => server.CpuSeconds);
        var watch = Stopwatch.StartNew();
        var spread = await RunAsync("pods");
        var cpu = _servers.Zip(before, (server, used) => (server.Name, server.CpuSeconds - used));
        return (watch.Elapsed.TotalSeconds, [.. cpu], spread.Trim());
    }

    private LabProcess Start(string server, params string[] flags)
    {
        _servers.Add(lab.Hosts[0].Start(server, Path.Join(Servers, server), flags));
        return _servers[^1];
    }

    private async Task<string> RunAsync(string step)
    {
        var script = Path.Join(Programs.Root, "bench/Crux.Bench/Datacenter/kubernetes.py");
        string[] arguments = [script, step, $"{layout.Nodes}", $"{layout.Racks}", Certificate, Token];
        var client = lab.Hosts[0].Start(step, "python3", arguments);
        return await client.WaitForExitAsync(Limit, cancellationToken) == 0
            ? client.Out
            : throw new InvalidOperationException(string.Join('\n', _servers.Append(client).Select(it => it.Story)));
    }

    private string WriteSchedulerSettings()
    {
        var access = Write(
            "kubeconfig",
            $$$"""
            apiVersion: v1
            kind: Config
            current-context: bench
            contexts: [{name: bench, context: {cluster: bench, user: bench}}]
            clusters: [{name: bench, cluster: {server: "https://127.0.0.1:6443", certificate-authority: "{{{Certificate}}}"}}]
            users: [{name: bench, user: {token: {{{Token}}} }}]
            """
        );
        return Write(
            "scheduler.yaml",
            $$"""
            apiVersion: kubescheduler.config.k8s.io/v1
            kind: KubeSchedulerConfiguration
            leaderElection: {leaderElect: false}
            clientConnection: {kubeconfig: "{{access}}", qps: 100000, burst: 100000}
            """
        );
    }

    private string Write(string name, string text)
    {
        File.WriteAllText(lab.Directory.In(name), text);
        return lab.Directory.In(name);
    }

    private void WriteKeys()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var names = new SubjectAlternativeNameBuilder();
        names.AddIpAddress(IPAddress.Loopback);
        var request = new CertificateRequest("CN=kubernetes", key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(names.Build());
        var now = DateTimeOffset.UtcNow;
        using var certificate = request.CreateSelfSigned(now.AddDays(-1), now.AddDays(1));
        File.WriteAllText(Certificate, certificate.ExportCertificatePem());
        File.WriteAllText(Key, key.ExportECPrivateKeyPem());
    }
}
