using Crux.System.Tests.Lab;
using Crux.System.Tests.Running;

namespace Crux.System.Tests.Ingress;

/// <summary>Three nodes, of which the first two serve routes. The third is the client, and runs pebble as the ACME directory.</summary>
internal sealed class WebSite(RunningFlock flock)
{
    public const string Curl = "curl -sS --max-time 30 --cacert roots.pem";

    private static readonly string[] Hosts =
    [
        "shop.internal",
        "shop.example",
        "a.wild.example",
        "team.internal",
        "xn--bcher-kva.internal",
    ];

    public RunningFlock Flock => flock;

    public OperatorShell[] Shells { get; } =
    [.. flock.Nodes.Select(node => new OperatorShell(flock, node, flock.Flock.Lab.Directory.FullName))];

    public OperatorShell Client => Shells[2];

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    /// <summary>The nodes have no route to anything but each other, so no public authority can be reached.</summary>
    public async Task StartAsync(string pebbleFlags = "")
    {
        flock.Nodes.ToList().ForEach(StartNode);
        flock.Write(
            "hosts",
            $"127.0.0.1 localhost\n10.77.0.1 {string.Join(' ', Hosts)}\n10.77.0.3 astray.example ns.wild.example\n"
        );
        flock.Write("server.py", WebPrograms.Server);
        flock.Write("load.py", WebPrograms.Load);
        flock.Write(
            "pebble.json",
            """
            {"pebble": {"listenAddress": "10.77.0.3:14000", "managementListenAddress": "10.77.0.3:15000",
                        "certificate": "pebble.pem", "privateKey": "pebble.key", "httpPort": 80, "tlsPort": 443}}
            """
        );
        // The first order for shop.example hangs, and says on which node.
        var lab = flock.Flock.Lab.Directory.FullName;
        flock.Write(
            "lego",
            $"""
            #!/bin/sh
            case "$*" in *=shop.example*) if /bin/mkdir {lab}/first; then /bin/hostname >{lab}/first/node; exec /bin/sleep 60; fi ;; esac
            LEGO_CA_CERTIFICATES={lab}/pebble.pem exec {lab}/lego.real "$@"
            """
        );
        const string Mounts = "mount --bind hosts /etc/hosts; mount --bind lego /usr/bin/lego";
        await Client.RunAsync($"cp /usr/bin/lego lego.real; {SelfSigned("pebble", "IP:10.77.0.3")}; {Mounts}");
        await Task.WhenAll(Shells.Take(2).Select(shell => shell.RunAsync(Mounts)));
        Client.Start(
            $"PEBBLE_VA_NOSLEEP=1 PEBBLE_WFE_NONCEREJECT=0 PEBBLE_AUTHZREUSE=0 exec pebble -config pebble.json {pebbleFlags} >pebble.log 2>&1"
        );
        await flock.Flock.WhenWholeAsync(flock.Nodes, RunningFlock.Limit, Cancel);
        await flock.CruxAsync("flock", "seal", "--expect", "3");
        await Client.UntilAsync("curl -sf --cacert pebble.pem https://10.77.0.3:15000/roots/0 >roots.pem");
    }

    public static void StartNode(FulcrumHost node) => node.Start("--metrics", "127.0.0.1:9464");

    public static string SelfSigned(string name, string names) =>
        "openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 2 "
        + $"-subj /CN={name} -addext 'subjectAltName={names}' -keyout {name}.key -out {name}.pem 2>/dev/null";

    /// <summary>The list "site", in which web1 runs on the first and the third node.</summary>
    public void Write(string word, string more = "", string ingress = "") =>
        flock.Write(
            "site.khan",
            $$"""
            ingress on name != "node3" {
              acme "https://10.77.0.3:14000/dir"
              proxy "10.77.0.2"
              {{ingress}}
            }
            run web1 on name != "node2" {
              exec "/usr/bin/python3" "server.py"
              file "server.py" from "server.py"
              env WORD = "{{word}}"
              port unused
              port http
              check tcp on http
              watch 0s
              route "shop.internal" to http
              route "Bücher.internal" to http
              route "http://plain.internal" to http
              {{more}}
            }
            """
        );

    /// <summary>Does some work while clients call the first node. Returns their distinct answers, in the order in which they first came.</summary>
    public async Task<List<string>> UnderLoadAsync(string paths, Func<Task> work)
    {
        var load = Shells[1].Start($"rm -f done; exec python3 load.py shop.internal {paths}");
        await MoreAnswersAsync();
        await work();
        await MoreAnswersAsync();
        flock.Write("done", "");
        Assert.Equal(0, await load.WaitForExitAsync(RunningFlock.Limit, Cancel));
        return [.. load.Out.Split('\n', StringSplitOptions.RemoveEmptyEntries).Distinct()];

        Task MoreAnswersAsync()
        {
            var wanted = load.Out.AsSpan().Count('\n') + 30;
            return Eventually.HoldsAsync(
                RunningFlock.Limit,
                () => load.Out.AsSpan().Count('\n') >= wanted ? null : load.Story,
                Cancel
            );
        }
    }
}
