using System.Net;
using System.Net.Sockets;

namespace Crux.Daemon.Tour;

/// <summary>Puts the Galumph sample on the web of a flock that is kept.</summary>
internal static class TourPage
{
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(60),
        LookPeriod = TimeSpan.FromMilliseconds(200);

    /// <summary>Returns the page's URL, once it answers.</summary>
    /// <param name="build">The folder of a published build, in the flock's folder.</param>
    /// <exception cref="TourBrokeException">It does not.</exception>
    public static async Task<Uri> PublishAsync(
        string build,
        CruxRunner crux,
        TourFlock flock,
        Story story,
        CancellationToken cancel
    )
    {
        var node = flock.Up.First();
        var address = node.Address.ToIPAddress();
        var (http, https) = FindFreePorts(address);
        var list = $$"""
            ingress on name == "{{node.Name}}" {
              port http = {{http}}
              port https = {{https}}
            }
            run page1 {
              route "http://{{address}}"
            }

            """;
        await File.WriteAllTextAsync(Path.Combine(flock.Directory, "web.khan"), list, cancel);
        story.Act("A route puts it on the web");
        await crux.ShowAsync(cancel, "publish", $"./{build}/", "--as", "page1_1");
        story.Say("$ cat web.khan");
        story.Quote(list);
        await crux.ShowAsync(cancel, "apply", "web.khan", "--wait");
        var url = new Uri($"http://{address}:{http}/");
        story.Held($"It answers: {await ReadAsync(url, cancel)}");
        return url;
    }

    private static (int, int) FindFreePorts(IPAddress address)
    {
        using TcpListener first = new(address, 0),
            second = new(address, 0);
        first.Start();
        second.Start();
        return (((IPEndPoint)first.LocalEndpoint).Port, ((IPEndPoint)second.LocalEndpoint).Port);
    }

    private static async Task<string> ReadAsync(Uri url, CancellationToken cancel)
    {
        using var client = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        for (var until = DateTime.UtcNow + Limit; ; await Task.Delay(LookPeriod, cancel))
        {
            try
            {
                return (await client.GetStringAsync(url, cancel)).Trim();
            }
            catch (HttpRequestException problem)
            {
                if (DateTime.UtcNow > until)
                    throw new TourBrokeException($"{url} does not answer: {problem.Message}");
            }
        }
    }
}
