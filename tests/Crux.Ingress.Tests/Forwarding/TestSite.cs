using System.Net;
using Crux.Gateway;
using Crux.Ingress.Certificates;
using Crux.Ingress.Serving;
using Crux.Machines.Trust;
using Google.Protobuf;

namespace Crux.Ingress.Tests.Forwarding;

/// <summary>An ingress node and another node. Each server has two routes: <c>NAME.near</c>, and <c>NAME.far</c> through a tunnel.</summary>
internal sealed class TestSite : IAsyncDisposable
{
    /// <summary>Only a test that fails waits so long.</summary>
    public static readonly TimeSpan Limit = TimeSpan.FromSeconds(30);

    private static readonly TimeSpan LookPeriod = TimeSpan.FromMilliseconds(2);

    private readonly TestNode _far = new("b");

    public TestNode Ingress { get; } = new("a");

    public IPEndPoint Address => field ??= new(Ingress.Address, Nginx.FindFreePort());

    public IPEndPoint TlsAddress => field ??= new(Ingress.Address, Nginx.FindFreePort());

    /// <param name="ports">By name, in letters only.</param>
    public static async Task<TestSite> StartAsync(Dictionary<string, int> ports, TimeSpan? timeout = null)
    {
        var site = new TestSite();
        var (near, far) = (site.Ingress, site._far);
        var settings = new TableSettings
        {
            HttpPort = site.Address.Port,
            HttpsPort = site.TlsAddress.Port,
            TimeoutMs = (long)(timeout ?? 4 * Limit).TotalMilliseconds,
            // All clients have one address, which would otherwise get few connections.
            Proxies = { "127.0.0.0/8" },
        };
        var (root, key) = FlockAuthority.Create("mill", DateTimeOffset.UtcNow);
        var table = new IngressTable
        {
            Version = 1,
            Settings = settings,
            Authority = new() { Stored = root, PrivateKey = key },
        };
        var state = CreateState();
        foreach (var (name, port) in ports)
        {
            foreach (var (node, place) in new[] { (near, "near"), (far, "far") })
            {
                var service = $"{name}{place}1";
                table.Routes.Add(
                    new TableRoute
                    {
                        Host = $"{name}.{place}",
                        Plain = true,
                        Service = service,
                        Ports = { "http" },
                    }
                );
                state.Routes.Add(
                    new Route
                    {
                        Service = service,
                        Complete = true,
                        Entries = { node.Add(service, port) },
                    }
                );
            }
        }
        state.Ingress = new()
        {
            HttpPort = settings.HttpPort,
            HttpsPort = settings.HttpsPort,
            Table = table.ToByteString(),
        };
        var called = CreateState();
        called.Callers.Add(
            new TunnelCaller
            {
                Node = near.Id,
                Pin = near.Pin,
                Host = $"{near.Address}:0",
            }
        );
        var tunnelPort = (await far.StartAsync(called, peer: null)).TunnelPort;
        await near.StartAsync(
            state,
            new()
            {
                Node = far.Id,
                Pin = far.Pin,
                Address = $"{far.Address}:{tunnelPort}",
            }
        );
        return site;

        static GatewayState CreateState() =>
            new()
            {
                Group = "mill",
                Membership = new() { Members = { "a", "b" } },
                Rules = new() { Set = ByteString.CopyFrom(RuleSet.Empty.Bytes.Span) },
            };
    }

    public static async Task UntilAsync(Func<bool> holds)
    {
        using var limit = new CancellationTokenSource(Limit);
        while (!holds())
            await Task.Delay(LookPeriod, limit.Token);
    }

    /// <summary>Sends a request on a new connection. Its lines end with a bar.</summary>
    public async Task<Peer> SendAsync(string request)
    {
        var client = await Peer.ConnectAsync(Address);
        await client.SendAsync(request.Replace("|", "\r\n"));
        return client;
    }

    public async Task<int> CallAsync(string request)
    {
        using var client = await SendAsync(request);
        return (await client.ReadHeadAsync().WaitAsync(Limit)).Status;
    }

    /// <summary>What a rollout would hear of an instance, once the gateway has reported so many requests of any route.</summary>
    public async Task<(long Finished, long Failed)> CountAsync(string instance, int requests)
    {
        await UntilAsync(() => Ingress.Reports.SelectMany(it => it.Routes).Sum(it => it.Statuses.Sum()) >= requests);
        var calls = Ingress.Reports.SelectMany(it => it.Instances).Where(it => it.Id == instance).ToList();
        return (calls.Sum(it => it.Finished), calls.Sum(it => it.Failed));
    }

    /// <summary>The statuses in the access log, once it has so many.</summary>
    public async Task<List<int>> ReadLogAsync(int lines)
    {
        var file = AccessLog.FilesIn(Ingress.Folder)[0];
        await UntilAsync(() => File.Exists(file) && File.ReadAllLines(file).Length >= lines);
        var later = DateTimeOffset.UtcNow.AddMinutes(1).ToUnixTimeMilliseconds();
        return
        [
            .. Operations
                .AccessLogReader.Read(Ingress.Folder, "a", new() { Tail = 100 }, later)
                .Entries.Select(it => it.Status),
        ];
    }

    public async ValueTask DisposeAsync()
    {
        await Ingress.DisposeAsync();
        await _far.DisposeAsync();
    }
}
