using System.Collections.Concurrent;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Crux.System.Tests.Lab;
using PuppeteerSharp;

namespace Crux.System.Tests.Monitoring;

/// <summary><c>crux dashboard</c> on loopback, and a Chromium that can reach no other host.</summary>
internal sealed class DashboardRun(LabProcess crux, IBrowser browser, IPage page, CancellationToken cancellationToken)
    : IAsyncDisposable
{
    public static readonly TimeSpan Limit = TimeSpan.FromSeconds(90);

    /// <summary>The texts that are cut off at the side, and the lines of a log that are squeezed.</summary>
    private const string Unreadable = """
        [...document.querySelectorAll('.card, .scroll, .log, dialog .body')].filter(it => it.scrollWidth > it.clientWidth + 1)
          .concat([...document.querySelectorAll('.line span')].filter(it => it.textContent.length > 80 && it.offsetWidth < 250))
          .map(it => it.textContent.slice(0, 200))
        """;

    private static readonly TimeSpan LookPeriod = TimeSpan.FromMilliseconds(150);

    public LabProcess Process => crux;

    public IPage Page => page;

    /// <summary>Uncaught exceptions of the page, and breaches of its content security policy.</summary>
    public ConcurrentQueue<string> Errors { get; } = [];

    public static async Task<DashboardRun> StartAsync(
        LabDirectory directory,
        string socket,
        CancellationToken cancellationToken,
        params string[] options
    )
    {
        var browser = await Puppeteer.LaunchAsync(
            new()
            {
                ExecutablePath = Environment
                    .GetEnvironmentVariable("PATH")!
                    .Split(':')
                    .Select(folder => Path.Combine(folder, "chromium"))
                    .FirstOrDefault(File.Exists)
                    ?? throw new FileNotFoundException("There is no chromium on PATH."),
                UserDataDir = directory.In("chromium"),
                DefaultViewport = new() { Width = 1360, Height = 900 },
                Timeout = (int)Limit.TotalMilliseconds,
                Args =
                [
                    "--disable-gpu",
                    "--disable-quic",
                    "--disable-background-networking",
                    "--disable-component-update",
                    "--no-proxy-server",
                    "--host-resolver-rules=\"MAP * ~NOTFOUND, EXCLUDE 127.0.0.1\"",
                    .. Environment.IsPrivilegedProcess ? ["--no-sandbox"] : Array.Empty<string>(),
                ],
            }
        );
        var page = (await browser.PagesAsync())[0];
        var run = new DashboardRun(StartCrux(directory, socket, options), browser, page, cancellationToken);
        page.DefaultTimeout = (int)Limit.TotalMilliseconds;
        page.PageError += (_, error) => run.Errors.Enqueue(error.Message);
        page.Dialog += (_, asked) => asked.Dialog.Accept();
        await page.EvaluateExpressionOnNewDocumentAsync(
            "addEventListener('securitypolicyviolation', event => { throw new Error(event.violatedDirective); })"
        );
        return run;
    }

    public static LabProcess StartCrux(LabDirectory directory, string socket, params string[] options) =>
        LabProcess.Start(
            directory.FullName,
            "dashboard",
            [Programs.CruxCli, "dashboard", "--socket", socket, "--timeout", "30s", "--json", .. options]
        );

    /// <summary>The newest link that it has printed, or another <c>crux dashboard</c>.</summary>
    public async Task<string> LinkAsync(LabProcess? other = null)
    {
        var server = other ?? crux;
        await Eventually.HoldsAsync(
            Limit,
            () => server.LastLine.Contains("#token=") ? null : server.Story,
            cancellationToken
        );
        return (string)JsonNode.Parse(server.LastLine)!["url"]!;
    }

    /// <summary>Waits until the visible text, with single spaces for all white space, matches a pattern.</summary>
    public Task ShowsAsync(string pattern) =>
        Eventually.HoldsAsync(
            Limit,
            async () =>
            {
                var text = await page.EvaluateExpressionAsync<string>(
                    @"document.body.innerText.replace(/\s+/g, ' ').trim()"
                );
                if (Regex.IsMatch(text, pattern))
                    return null;
                await Task.Delay(LookPeriod, cancellationToken);
                return $"/{pattern}/ is not in: {text}\n{string.Join('\n', Errors)}";
            },
            cancellationToken
        );

    /// <summary>A command's output as <see cref="ShowsAsync"/> reads a page.</summary>
    public static string Flatten(string text) => Regex.Replace(text, @"\s+", " ");

    /// <summary>Goes to a page, and waits until it shows a pattern.</summary>
    public async Task OpenAsync(string path, string shown)
    {
        await page.EvaluateExpressionAsync($"location.hash = '#/{path}'");
        await ShowsAsync(shown);
    }

    /// <summary>Presses Tab until a link or button with this text has the focus, and then Enter.</summary>
    public async Task ChooseAsync(string text)
    {
        await Eventually.HoldsAsync(
            Limit,
            async () =>
            {
                if (
                    await page.EvaluateFunctionAsync<bool>(
                        "text => document.activeElement.textContent === text && document.activeElement.ariaDisabled !== 'true'",
                        text
                    )
                )
                    return null;
                await page.Keyboard.PressAsync("Tab");
                return $"Tab does not reach '{text}'.";
            },
            cancellationToken
        );
        await page.Keyboard.PressAsync("Enter");
    }

    /// <summary>By keyboard: opens an action's dialog, waits for its plan, confirms it, waits for the result, and closes it.</summary>
    public async Task ActAsync(string button, string plan, string result, string? verb = null)
    {
        await ChooseAsync(button);
        await ShowsAsync(plan);
        await ConfirmAsync(verb ?? button, result);
    }

    public async Task ConfirmAsync(string verb, string result)
    {
        await ChooseAsync(verb);
        await ShowsAsync($"{result}.* Close$");
        await page.Keyboard.PressAsync("Enter");
        await page.WaitForExpressionAsync("!document.querySelector('dialog').open");
    }

    /// <summary>Checks that all of the page can be read at a phone's width. If CRUX_TEST_PICTURES names a folder, saves it there at that width and at a laptop's.</summary>
    public static async Task LookAsync(IPage shown, string name)
    {
        foreach (var (width, height) in new[] { (390, 844), (1360, 900) })
        {
            await shown.SetViewportAsync(new() { Width = width, Height = height });
            await shown.WaitForExpressionAsync(
                $"innerWidth === {width} && document.documentElement.scrollWidth <= innerWidth"
            );
            if (Environment.GetEnvironmentVariable("CRUX_TEST_PICTURES") is { Length: > 0 } folder)
            {
                var isWhole = await shown.QuerySelectorAsync("dialog[open]") is null;
                await shown.ScreenshotAsync(Path.Combine(folder, $"{name}-{width}.png"), new() { FullPage = isWhole });
            }
            if (await shown.EvaluateExpressionAsync<string[]>(Unreadable) is [_, ..] cut)
                throw new InvalidOperationException($"Not readable at {width} px: {string.Join(", ", cut)}");
        }
    }

    public async ValueTask DisposeAsync()
    {
        await crux.DisposeAsync();
        await browser.DisposeAsync();
    }
}
