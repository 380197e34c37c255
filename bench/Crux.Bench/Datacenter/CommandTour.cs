using System.Diagnostics;
using System.Text.Json;
using Crux.System.Tests.Datacenter;
using Crux.System.Tests.Lab;

namespace Crux.Bench.Datacenter;

/// <summary>Calls the commands and the routes on one site, and keeps their times.</summary>
internal sealed class CommandTour(
    HollowSite site,
    SiteLists lists,
    DatacenterDay day,
    CancellationToken cancellationToken
)
{
    private const int Repeats = 3;

    private const string Small = "team0-small1",
        Large = "team0-large0",
        Node = "h0042";

    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(2);

    /// <summary>These answer with exit code 1 when they have found something.</summary>
    private static readonly string[] Judges = ["doctor", "check", "whatif", "node safe-to-stop"];

    private static readonly string[] Reading =
    [
        .. "status members leader boot lists jobs services health muster ingress hold audit check doctor events top calls".Split(
            ' '
        ),
        .. "ps,ps team0,history team0,update status,whatif any,node list,operator list,horde list,alert ls,flock show".Split(
            ','
        ),
        .. "info status,info list,info check,files ls,volume ls,manifest list,trust rules,key show,log list".Split(','),
        "plan team0.khan",
        "khan check team0.khan",
        "whatif lose rack rack2",
        $"whatif drain {Node}",
        $"ps --node {Node}",
        $"node safe-to-stop {Node}",
        .. from service in (string[])[Small, Large]
        from command in (string[])["ps", "why", "lookup", "health", "events", "top", "logs", "update history"]
        select $"{command} {service}",
    ];

    private static readonly string[] Changing =
    [
        "apply team0.khan",
        $"scale {Small} 3",
        $"restart {Small}",
        "rollback team0 --to 1",
        $"manifest set {Small} colour=red",
        $"manifest get {Small}",
        $"manifest history {Small}",
        "info put colour red",
        "info get colour",
        "info delete colour",
        "info backup site.backup",
        $"trust allow {Small} {Large}",
        $"node assign {Node} tier=gold",
        $"node drain {Node}",
        $"node undrain {Node}",
        "rebalance",
        "delete team0 --allow-stop",
    ];

    /// <summary>What the site lacks, or what is a stream.</summary>
    private static readonly string[] SkippedRoutes = ["{job}", "{volume}", "/files", "/terminal", "/lists/{list}/logs"];

    /// <summary>Null for a call that has failed.</summary>
    public Dictionary<string, TimeSpan?> Times { get; } = [];

    public async Task ReadAsync()
    {
        foreach (var command in Reading)
            await TimeAsync($"crux {command}", Repeats, () => RunAsync(command));
    }

    public async Task ChangeAsync()
    {
        lists.Change(Small);
        lists.WriteTeam(0);
        foreach (var command in Changing)
        {
            await TimeAsync($"crux {command}", 1, () => RunAsync(command));
            if (command != Changing[^1])
                await day.WhenQuietAsync();
        }
    }

    public async Task CallRoutesAsync()
    {
        var tokenFile = Path.Join(site.Files.Folder, "api.token");
        var api = site.Real.StartCrux(
            site.Real.Asked,
            "api",
            "--listen",
            "127.0.0.1:0",
            "--token-file",
            tokenFile,
            "--json"
        );
        await Eventually.HoldsAsync(Limit, () => api.LastLine.Contains("url") ? null : api.Story, cancellationToken);
        var url = JsonElement.Parse(api.LastLine).GetProperty("url").GetString();
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false }) { Timeout = Limit };
        http.DefaultRequestHeaders.Authorization = new("Bearer", File.ReadAllText(tokenFile).Trim());
        foreach (var path in ListRoutes())
            await TimeAsync($"GET {path}", Repeats, () => GetAsync(path));
        api.Signal(LabSignal.Kill);

        async Task GetAsync(string path)
        {
            using var response = await http.GetAsync($"{url}{path}", cancellationToken);
            if (!response.IsSuccessStatusCode)
                throw new InvalidOperationException(
                    $"GET {path}: {await response.Content.ReadAsStringAsync(cancellationToken)}"
                );
        }
    }

    // From the record of the API's routes, which also has the dashboard's views.
    private static IEnumerable<string> ListRoutes() =>
        from line in File.ReadLines(Path.Join(Programs.Root, "tests/Crux.Cli.Tests/Api/v1.txt"))
        let words = line.Split(' ')
        where words is ["GET", ..] && (words[1] == "/views/files" || !SkippedRoutes.Any(words[1].Contains))
        let query = words[1] switch
        {
            "/views/drain" => $"?node={Node}",
            "/views/history" => $"?service={Large}",
            _ => "",
        }
        select words[1].Replace("{service}", Large).Replace("{list}", "team0") + query;

    private async Task RunAsync(string command)
    {
        var crux = site.Real.StartCrux(site.Real.Asked, [.. command.Split(' '), "--timeout", "2m"]);
        var code = await crux.WaitForExitAsync(Limit, cancellationToken);
        if (code != 0 && !(code == 1 && crux.Out.Length > 0 && Judges.Any(command.StartsWith)))
            throw new InvalidOperationException(crux.Story);
    }

    private async Task TimeAsync(string name, int repeats, Func<Task> call)
    {
        var times = new List<TimeSpan>();
        while (times.Count < repeats)
        {
            var watch = Stopwatch.StartNew();
            try
            {
                await call();
            }
            catch (InvalidOperationException problem)
            {
                Console.WriteLine($"    {name} failed: {problem.Message}");
                Times[name] = null;
                return;
            }
            times.Add(watch.Elapsed);
        }
        Times[name] = times.Order().ElementAt(repeats / 2);
    }
}
