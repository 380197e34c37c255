using System.Collections.Concurrent;
using System.Diagnostics;
using System.Text.Json;
using System.Text.RegularExpressions;
using Crux.System.Tests.Lab;

namespace Crux.System.Tests.Datacenter;

/// <summary>An operator who keeps asking <c>ps</c>, <c>why</c>, <c>status</c>, <c>top</c> and the dashboard, one question at a time.</summary>
/// <param name="timeout">The value of <c>--timeout</c>.</param>
/// <param name="pause">Between two questions.</param>
internal sealed partial class OperatorWatch(
    RealNodes nodes,
    string timeout,
    TimeSpan pause,
    CancellationToken cancellationToken
)
{
    public const string PsOfOne = $"ps {SiteLists.Exclusive}";

    private const string Dashboard = "dashboard";

    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(3);

    /// <summary>The dashboard's first page needs these.</summary>
    private static readonly string[] Routes = ["status", "members", "overview"];

    private static readonly string[] Commands =
    [
        PsOfOne,
        "ps",
        PsOfOne,
        $"why {SiteLists.Exclusive}",
        "status",
        PsOfOne,
        "top",
        Dashboard,
    ];

    public ConcurrentQueue<Answer> Answers { get; } = [];

    /// <summary>A sentence with which a command says that its answer is incomplete.</summary>
    [GeneratedRegex(
        @"The scheduler (did not answer|is not running|stopped in the middle)|(leader|\d+ nodes?) did not answer"
            + "|no elected leader|has yet to plan|No applied list"
    )]
    private static partial Regex Lack { get; }

    /// <summary>Asks while <paramref name="work"/> runs, and every question at least once.</summary>
    public async Task<T> DuringAsync<T>(string part, Func<Task<T>> work)
    {
        var working = work();
        for (var asked = 0; asked < Commands.Length || !working.IsCompleted; asked++)
        {
            await AskAsync(part, Commands[asked % Commands.Length]);
            await Task.WhenAny(working, Task.Delay(pause, cancellationToken));
            if (working.IsFaulted)
                break;
        }
        return await working;
    }

    public async Task AskAsync(string part, string command)
    {
        var watch = Stopwatch.StartNew();
        var (isAnswered, text) = command == Dashboard ? await OpenDashboardAsync() : await RunAsync(command);
        var lack = Lack.Match(string.Join(' ', text.Split((char[])[' ', '\n'], StringSplitOptions.RemoveEmptyEntries)));
        Answers.Enqueue(
            new Answer(
                part,
                command,
                watch.Elapsed,
                lack.Success ? lack.Value : null,
                isAnswered || lack.Success ? null : text
            )
        );
    }

    private async Task<(bool IsAnswered, string Text)> RunAsync(string command)
    {
        var crux = nodes.StartCrux(nodes.Asked, [.. command.Split(' '), "--timeout", timeout]);
        var code = await crux.WaitForExitAsync(Limit, cancellationToken);
        // Between two leaders 'status' answers in full, with exit code 1.
        if (command == "status" && code == 1 && crux.Out.Length > 0)
            return (true, "no elected leader");
        return (code == 0, code == 0 ? crux.Error : crux.Story);
    }

    private async Task<(bool IsAnswered, string Text)> OpenDashboardAsync()
    {
        var crux = nodes.StartCrux(nodes.Asked, "dashboard", "--json", "--timeout", timeout);
        try
        {
            await Eventually.HoldsAsync(
                Limit,
                () => crux.HasExited || crux.LastLine.Contains("#token=") ? null : crux.Story,
                cancellationToken
            );
            return crux.HasExited
                ? (false, crux.Story)
                : await ReadFirstPageAsync(JsonElement.Parse(crux.LastLine).GetProperty("url").GetString()!);
        }
        finally
        {
            crux.Signal(LabSignal.Kill);
        }
    }

    private async Task<(bool IsAnswered, string Text)> ReadFirstPageAsync(string link)
    {
        var parts = link.Split("#token=");
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false })
        {
            BaseAddress = new Uri(parts[0]),
            Timeout = Limit,
        };
        http.DefaultRequestHeaders.Authorization = new("Bearer", parts[1]);
        using var signIn = await http.PostAsync("api/session", null, cancellationToken);
        var session = JsonElement
            .Parse(await signIn.Content.ReadAsStringAsync(cancellationToken))
            .GetProperty("session")
            .GetString();
        http.DefaultRequestHeaders.Authorization = new("Bearer", session);
        var text = "";
        foreach (var route in Routes)
        {
            using var response = await http.GetAsync($"api/v1/views/{route}", cancellationToken);
            text = await response.Content.ReadAsStringAsync(cancellationToken);
            if (!response.IsSuccessStatusCode)
                return (false, $"{route}: {text}");
        }
        return (true, JsonElement.Parse(text).GetProperty("state").GetProperty("unavailable").GetString()!);
    }
}
