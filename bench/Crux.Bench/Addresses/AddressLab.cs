using System.Text.RegularExpressions;
using Crux.Bench.Ingress;
using Crux.Bench.Placement;
using Crux.System.Tests.Lab;

namespace Crux.Bench.Addresses;

/// <summary>Three hosts that share an address through Crux, keepalived or both, and a fourth as the client.</summary>
internal sealed class AddressLab(LabFlock flock, CancellationToken cancellationToken) : IAsyncDisposable
{
    public const string OurSite = "10.77.0.100:80",
        TheirSite = "10.77.0.200:8080";

    private const int Servers = 3;

    private const string Keepalived = """
        vrrp_instance site {
          interface eth0
          virtual_router_id 77
          virtual_ipaddress {
            10.77.0.200/24
          }
        }
        """;

    private const string List = """
        ingress on all {
          address "10.77.0.100"
        }
        run page1 on all {
          exec "/bin/busybox" "httpd" "-f" "-p" "8081" "-h" "${dir}"
          file "index.html" from "index.html"
          port http = 8081
          route "http://shop.internal"
        }
        """;

    // It starts a request every 20 ms, each on a new connection. Once the file "cut" exists and requests that began
    // after that are served, it prints the longest time between two answers.
    private const string Client = """
        import asyncio, os, sys, time
        host, port = sys.argv[1].split(":")
        answers, cut = [], None

        async def ask():
            began = time.monotonic()
            try:
                reader, writer = await asyncio.open_connection(host, port)
                writer.write(b"GET / HTTP/1.0\r\nHost: shop.internal\r\n\r\n")
                if b" 200 " in await reader.readline():
                    answers.append((time.monotonic(), began))
                writer.close()
            except OSError:
                pass

        async def main():
            global cut
            asked = []
            while not (cut and answers[-1][1] > cut):
                asked.append(asyncio.create_task(ask()))
                await asyncio.sleep(0.02)
                if len(answers) >= 50 and not os.path.exists("ready"):
                    del answers[:-1]
                    open("ready", "w").close()
                if not cut and os.path.exists("cut"):
                    cut = time.monotonic()
            print(max(after[0] - before[0] for before, after in zip(answers, answers[1:])))

        asyncio.run(main())
        """;

    private readonly List<LabProcess> _keepaliveds = [];
    private bool _hasCrux;

    private List<FulcrumHost> Nodes => [.. flock.Nodes.Take(Servers)];

    /// <summary>How often a launcher has added the address.</summary>
    public int OurTakes =>
        Nodes.Sum(node =>
            Regex.Count(File.ReadAllText($"{node.StateDirectory}/launcher/launcher.log"), "This machine holds")
        );

    public int TheirTakes => _keepaliveds.Sum(it => Regex.Count(it.Out + it.Error, "Entering MASTER STATE"));

    public static async Task<AddressLab> CreateAsync(CancellationToken cancellationToken)
    {
        var flock = await LabFlock.CreateAsync(Servers + 1, cancellationToken);
        foreach (
            var (name, text) in ((string, string)[])
                [("index.html", "ok"), ("keepalived.conf", Keepalived), ("client.py", Client)]
        )
            await File.WriteAllTextAsync(flock.Lab.Directory.In(name), text + "\n", cancellationToken);
        return new(flock, cancellationToken);
    }

    public async Task StartCruxAsync()
    {
        _hasCrux = true;
        Nodes.ForEach(node => node.Start());
        await flock.WhenWholeAsync(Nodes, PlacementContest.Limit, cancellationToken);
        var crux = new CruxScheduler(flock);
        await crux.CruxAsync(["flock", "seal", "--expect", $"{Servers}", "--timeout", "60s"], cancellationToken);
        await crux.CruxAsync(["lists"], cancellationToken);
        await crux.ApplyAsync("site", List, cancellationToken);
        await OnClientAsync($"until {crux.Command} ingress | grep -E 'node. +node., node.$'; do sleep 0.2; done");
    }

    public async Task StartKeepalivedAsync()
    {
        var folder = flock.Lab.Directory.FullName;
        foreach (var host in flock.Lab.Hosts.Take(Servers))
        {
            var own = $"{folder}/{host.Name}";
            string[] flags =
            [
                "-n",
                "-l",
                "-G",
                "-P",
                "-f",
                $"{folder}/keepalived.conf",
                "-p",
                $"{own}.pid",
                "-r",
                $"{own}.vrrp",
            ];
            host.Start($"page-{host.Name}", "busybox", ["httpd", "-f", "-p", "8080", "-h", folder]);
            _keepaliveds.Add(host.Start($"keepalived-{host.Name}", "/usr/sbin/keepalived", flags));
        }
        await OnClientAsync($"until curl -sf -m 1 --noproxy '*' {TheirSite}; do sleep 0.2; done");
    }

    /// <summary>Cuts the holder's power, and returns for how many seconds the client got no answer.</summary>
    /// <param name="wait">Before the cut, so that the rounds meet different moments between two heartbeats.</param>
    public async Task<double> TimePowerCutAsync(string site, TimeSpan wait)
    {
        var client = OnClientAsync($"python3 client.py {site}");
        await Eventually.HoldsAsync(
            PlacementContest.Limit,
            () =>
                client.IsCompleted || File.Exists(flock.Lab.Directory.In("ready")) ? null : $"{site} does not answer.",
            cancellationToken
        );
        await Task.Delay(wait, cancellationToken);
        var holder = await FindHolderAsync(site.Split(':')[0]);
        // The link first, so that no dying process says goodbye.
        await holder.SetLinkAsync(up: false, cancellationToken);
        await File.WriteAllTextAsync(flock.Lab.Directory.In("cut"), "", cancellationToken);
        PlacementContest.Kill([holder]);
        return IngressLab.Number(await client, @"^([\d.]+)$");
    }

    public async ValueTask DisposeAsync()
    {
        PlacementContest.Kill(flock.Lab.Hosts);
        if (_hasCrux)
            await new CruxScheduler(flock).CleanAsync();
        await flock.DisposeAsync();
    }

    private async Task<LabHost> FindHolderAsync(string address)
    {
        var holders = new List<LabHost>();
        for (var host = 0; host < Servers; host++)
        {
            if (
                await ProgramsContest.ShellAsync(flock.Lab, host, $"ip address show to {address}", cancellationToken)
                != ""
            )
                holders.Add(flock.Lab.Hosts[host]);
        }
        return holders.Single();
    }

    private Task<string> OnClientAsync(string script) =>
        ProgramsContest.ShellAsync(flock.Lab, Servers, script, cancellationToken);
}
