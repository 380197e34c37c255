using System.Globalization;
using System.Text.RegularExpressions;
using Crux.System.Tests.Lab;

namespace Crux.Bench.Placement;

/// <summary>The ingress beside Caddy and nginx, each in front of the same instance.</summary>
internal sealed class IngressContest(LabFlock flock, CruxScheduler crux, CancellationToken cancellationToken)
{
    private const int Seconds = 3,
        Connections = 32,
        Ours = 443,
        Caddy = 8443,
        Nginx = 9443,
        ManyRoutes = 5_000,
        RoutesPerService = 1_000;

    private const string Temporary =
        "client_body_temp_path t; proxy_temp_path t; fastcgi_temp_path t; uwsgi_temp_path t; scgi_temp_path t;";

    private const string Page = $$"""
        daemon off; pid page.pid; events {}
        http { access_log off; keepalive_requests 10000000; {{Temporary}} server { listen 5202; return 200 ok; } }
        """;

    private const string NginxProxy = $$"""
        daemon off; pid proxy.pid; worker_processes auto; events {}
        http {
          access_log nginx.log combined buffer=64k; keepalive_requests 10000000; {{Temporary}}
          upstream page { server 127.0.0.1:5202; keepalive 64; keepalive_requests 10000000; }
          server {
            listen 9443 ssl; ssl_certificate own.pem; ssl_certificate_key own.key; ssl_protocols TLSv1.3;
            location / {
              proxy_pass http://page; proxy_http_version 1.1; proxy_set_header Connection ""; proxy_set_header Host $host;
              proxy_set_header X-Forwarded-For $remote_addr; proxy_set_header X-Forwarded-Proto $scheme;
            }
          }
        }
        """;

    // With its own certificate and without automatic HTTPS, it calls no authority.
    private const string CaddyProxy = """
        {
          admin off
          auto_https off
        }
        https://:8443 {
          tls own.pem own.key
          log {
            output file caddy.log
          }
          reverse_proxy 127.0.0.1:5202
        }
        """;

    // Each request names one of so many hosts.
    private const string Hosts = """
        local requests, turn = {}, 0
        function init(args)
          for n = 1, 1000 do requests[n] = wrk.format("GET", "/", { Host = "h" .. (n % args[1]) .. ".shop.internal" }) end
        end
        function request() turn = turn % 1000 + 1; return requests[turn] end
        """;

    public static Bench Bench { get; } =
        new(
            "ingress",
            $"Three nodes in network namespaces, all with the ingress. wrk sends HTTP/1.1 over TLS 1.3 on {Connections} connections from another "
                + "namespace, to an nginx instance on the ingress's node that answers two bytes. Caddy and nginx proxy to the same instance, with the same "
                + $"P-256 certificate, and all three write an access log. Medians of {ProgramsContest.Rounds} runs of {Seconds} s in turns, after a warm-up. "
                + "h2load sends the fixed rate. Load, proxy and instance share the cores. Needs root, and Debian's caddy, nginx, wrk and nghttp2-client.",
            RunAsync
        );

    public static double Number(string text, string pattern) =>
        Regex
            .Matches(text, pattern, RegexOptions.Multiline)
            .SelectMany(match => match.Groups.Values.Skip(1))
            .Sum(group => double.Parse(group.Value, CultureInfo.InvariantCulture));

    /// <summary>The requests that wrk counts as failed.</summary>
    public static double Failures(string output) =>
        Number(output, @"Non-2xx or 3xx responses: (\d+)")
        + Number(output, @"connect (\d+), read (\d+), write (\d+), timeout (\d+)");

    private static async Task<IReadOnlyList<Row>> RunAsync(CancellationToken cancellationToken)
    {
        await using var flock = await LabFlock.CreateAsync(3, cancellationToken);
        var crux = new CruxScheduler(flock);
        try
        {
            await crux.StartAsync(cancellationToken);
            var contest = new IngressContest(flock, crux, cancellationToken);
            await contest.StartAsync();
            var changes = new RoutesUnderChange(flock, crux, cancellationToken);
            return
            [
                .. await contest.CompareAsync(),
                await changes.TimeNewRoutesAsync(),
                await changes.CountFailuresAsync(),
            ];
        }
        finally
        {
            PlacementContest.Kill(flock.Lab.Hosts);
            await crux.CleanAsync();
        }
    }

    private static Row AtLeast(string what, (double Ours, double Theirs) pair, string peer, double aim) =>
        new(
            what,
            ProgramsContest.Ratio(pair, peer, "a second"),
            FormattableString.Invariant($">= {aim:0.0}x"),
            pair.Ours >= aim * pair.Theirs
        );

    private Task<string> OnAsync(int host, string script) =>
        ProgramsContest.ShellAsync(flock.Lab, host, script, cancellationToken);

    private Task WriteAsync(string name, string text) =>
        File.WriteAllTextAsync(flock.Lab.Directory.In(name), text, cancellationToken);

    private async Task StartAsync()
    {
        await Task.WhenAll(
            WriteAsync("page.conf", Page),
            WriteAsync("proxy.conf", NginxProxy),
            WriteAsync("Caddyfile", CaddyProxy),
            WriteAsync("hosts.lua", Hosts)
        );
        await WriteAsync("hosts", $"{flock.Nodes[0].Host.Address} h0.shop.internal\n");
        await OnAsync(1, "mount --bind hosts /etc/hosts");
        await OnAsync(
            0,
            """
            openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 2 -subj /CN=shop \
              -addext 'subjectAltName=DNS:*.shop.internal' -keyout own.key -out own.pem 2>/dev/null
            nginx -e stderr -p $PWD -c proxy.conf >/dev/null 2>&1 &
            HOME=$PWD caddy run --config Caddyfile >/dev/null 2>&1 &
            """
        );
        await crux.CruxAsync(
            ["ingress", "cert", "put", flock.Lab.Directory.In("own.pem"), "--key", flock.Lab.Directory.In("own.key")],
            cancellationToken
        );
        await ApplyAsync(routes: 1);
    }

    private async Task ApplyAsync(int routes)
    {
        var lines = Enumerable
            .Range(0, routes)
            .Select(number => $"route \"h{number}.shop.internal\"")
            .Chunk(RoutesPerService)
            .Select(chunk => string.Join('\n', chunk))
            .ToList();
        var others = lines
            .Skip(1)
            .Select((text, number) => $"run idle{number} x0 {{\nexec \"/bin/true\"\nport http\n{text}\n}}\n");
        await WriteAsync(
            "speed.khan",
            $$"""
            ingress on all
            run page1 where name == "node1" {
              exec "/usr/sbin/nginx" "-e" "stderr" "-p" "${dir}" "-c" "page.conf"
              file "page.conf" from "page.conf"
              port http = 5202
              {{lines[0]}}
            }
            {{string.Concat(others)}}
            """
        );
        await crux.CruxAsync(["apply", flock.Lab.Directory.In("speed.khan"), "--wait"], cancellationToken);
        var last =
            $"curl -sk --noproxy '*' -o /dev/null -w '%{{http_code}}' -H 'Host: h{ManyRoutes - 1}.shop.internal' https://h0.shop.internal";
        await OnAsync(
            1,
            $"until [ $({last}) = {(routes == 1 ? 404 : 503)} ] && curl -skf --noproxy '*' https://h0.shop.internal; do sleep 0.1; done; sleep 1"
        );
    }

    private async Task<Row[]> CompareAsync()
    {
        foreach (var port in (int[])[Ours, Ours, Ours, Ours, Caddy, Nginx])
            await MeasureRateAsync(port);
        var caddy = await ProgramsContest.InTurnsAsync(Ours, Caddy, port => MeasureRateAsync(port));
        var nginx = await ProgramsContest.InTurnsAsync(Ours, Nginx, port => MeasureRateAsync(port));
        var rate = (int)(Math.Min(caddy.Ours, caddy.Theirs) / 2);
        var slowest = await ProgramsContest.InTurnsAsync(Ours, Caddy, port => MeasureSlowestAsync(port, rate));
        var many = await ProgramsContest.InTurnsAsync(ManyRoutes, 1, async routes =>
        {
            await ApplyAsync(routes);
            return await MeasureRateAsync(Ours, $"-s hosts.lua -- {Math.Min(routes, RoutesPerService)}");
        });
        return
        [
            AtLeast("requests over TLS to a local instance, against Caddy", caddy, "Caddy", 1.3),
            AtLeast("the same against nginx", nginx, "nginx", 0.6),
            new(
                $"their 99th percentile at {rate:N0} a second",
                ProgramsContest.Ratio(slowest, "Caddy", "µs"),
                "<= 1.0x",
                slowest.Ours <= slowest.Theirs
            ),
            AtLeast($"requests for {RoutesPerService:N0} of {ManyRoutes:N0} routes", many, "one route", 0.9),
        ];
    }

    private async Task<double> MeasureRateAsync(int port, string more = "")
    {
        var output = await OnAsync(
            1,
            $"wrk -t 1 -c {Connections} -d {Seconds} https://h0.shop.internal:{port}/ {more}"
        );
        return Failures(output) == 0
            ? Number(output, @"^Requests/sec: +([\d.]+)")
            : throw new InvalidOperationException(output);
    }

    private async Task<double> MeasureSlowestAsync(int port, int rate)
    {
        var load =
            $"h2load --h1 -c {Connections} --rps {rate / Connections} --warm-up-time 1 -D {Seconds} --log-file times";
        await OnAsync(1, $"rm -f times; {load} https://h0.shop.internal:{port}/");
        var lines = await File.ReadAllLinesAsync(flock.Lab.Directory.In("times"), cancellationToken);
        var times = lines
            .Select(line => line.Split('\t'))
            .Where(fields => fields[1] == "200")
            .Select(fields => double.Parse(fields[2], CultureInfo.InvariantCulture))
            .Order()
            .ToList();
        return times.Count >= 0.9 * rate * Seconds
            ? times[times.Count * 99 / 100]
            : throw new InvalidOperationException($"Port {port} answered {times.Count}.");
    }
}
