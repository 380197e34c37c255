using System.Globalization;
using System.Text.RegularExpressions;
using Crux.Bench.Placement;
using Crux.System.Tests.Lab;

namespace Crux.Bench.Ingress;

/// <summary>Three ingress nodes. The first also has nginx, Caddy and Traefik, and the instance behind all four.</summary>
internal sealed class IngressLab(LabFlock flock, CruxScheduler crux, CancellationToken cancellationToken)
{
    public const int Connections = 32,
        Ours = 443,
        Traefik = 7443,
        Caddy = 8443,
        Nginx = 9443;

    /// <summary>The number of the host that sends the load.</summary>
    public const int Client = 1;

    public LabFlock Flock => flock;

    public CruxScheduler Crux => crux;

    public CancellationToken Cancellation => cancellationToken;

    public static double Number(string text, string pattern) =>
        Regex
            .Matches(text, pattern, RegexOptions.Multiline)
            .SelectMany(match => match.Groups.Values.Skip(1))
            .Sum(group => double.Parse(group.Value, CultureInfo.InvariantCulture));

    /// <summary>The requests that wrk counts as failed.</summary>
    public static double Failures(string output) =>
        Number(output, @"Non-2xx or 3xx responses: (\d+)")
        + Number(output, @"connect (\d+), read (\d+), write (\d+), timeout (\d+)");

    public static Row AtLeast(
        string what,
        (double Ours, double Theirs) pair,
        string peer,
        double aim,
        string unit = "a second"
    ) =>
        new(
            what,
            ProgramsContest.Ratio(pair, peer, unit),
            FormattableString.Invariant($">= {aim:0.0}x"),
            pair.Ours >= aim * pair.Theirs
        );

    public static async Task<IReadOnlyList<Row>> RunAsync(
        Func<IngressLab, Task<Row[]>> measure,
        CancellationToken cancellationToken
    )
    {
        await using var flock = await LabFlock.CreateAsync(3, cancellationToken);
        var crux = new CruxScheduler(flock);
        try
        {
            await crux.StartAsync(cancellationToken);
            var lab = new IngressLab(flock, crux, cancellationToken);
            await lab.StartAsync();
            return await measure(lab);
        }
        finally
        {
            PlacementContest.Kill(flock.Lab.Hosts);
            await crux.CleanAsync();
        }
    }

    public Task<string> OnAsync(int host, string script) =>
        ProgramsContest.ShellAsync(flock.Lab, host, script, cancellationToken);

    public Task WriteAsync(string name, string text) =>
        File.WriteAllTextAsync(flock.Lab.Directory.In(name), text, cancellationToken);

    public async Task ApplyAsync(string name, string list)
    {
        await WriteAsync($"{name}.khan", list);
        await crux.CruxAsync(["apply", flock.Lab.Directory.In($"{name}.khan"), "--wait"], cancellationToken);
    }

    /// <param name="routes">The lines of the instance, of which one has the host <c>h0.shop.internal</c>.</param>
    /// <param name="others">Further services.</param>
    public Task ApplyPageAsync(string routes, string others = "") =>
        ApplyAsync(
            "speed",
            $$"""
            ingress on all { timeout 10m }
            run page1 where name == "node1" {
              exec "/usr/sbin/nginx" "-e" "stderr" "-p" "${dir}" "-c" "page.conf"
              file "page.conf" from "page.conf"
              port http = 5202
              {{routes}}
            }
            {{others}}
            """
        );

    public Task WaitForAsync(string url) => OnAsync(Client, $"until curl -skf --noproxy '*' {url}; do sleep 0.1; done");

    /// <summary>Runs wrk, and returns its output.</summary>
    /// <exception cref="InvalidOperationException">A request has failed.</exception>
    public async Task<string> LoadAsync(int host, string arguments)
    {
        var output = await OnAsync(host, $"wrk -t 1 {arguments}");
        return Failures(output) == 0 ? output : throw new InvalidOperationException(output);
    }

    public async Task<double> MeasureRateAsync(string url, int seconds, string more = "") =>
        Number(await LoadAsync(Client, $"-c {Connections} -d {seconds} {url} {more}"), @"^Requests/sec: +([\d.]+)");

    private async Task StartAsync()
    {
        await Task.WhenAll(
            WriteAsync("page.conf", ProxySettings.Page),
            WriteAsync("proxy.conf", ProxySettings.Nginx),
            WriteAsync("Caddyfile", ProxySettings.Caddy),
            WriteAsync("traefik.yml", ProxySettings.Traefik),
            WriteAsync("routers.yml", ProxySettings.TraefikRouters),
            WriteAsync(
                "hosts",
                $"{flock.Nodes[0].Host.Address} h0.shop.internal guarded.shop.internal big.shop.internal\n"
            )
        );
        await OnAsync(Client, "mount --bind hosts /etc/hosts");
        await OnAsync(
            0,
            """
            openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 2 -subj /CN=shop \
              -addext 'subjectAltName=DNS:*.shop.internal' -keyout own.key -out own.pem 2>/dev/null
            nginx -e stderr -p $PWD -c proxy.conf >/dev/null 2>&1 &
            HOME=$PWD caddy run --config Caddyfile >/dev/null 2>&1 &
            traefik --configfile traefik.yml >/dev/null 2>&1 &
            """
        );
        await crux.CruxAsync(
            ["ingress", "cert", "put", flock.Lab.Directory.In("own.pem"), "--key", flock.Lab.Directory.In("own.key")],
            cancellationToken
        );
    }
}
