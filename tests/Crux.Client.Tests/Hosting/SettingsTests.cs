using System.Net;
using Crux.Client.Tests.Samples;
using Crux.Node;
using Crux.Node.Tests.Flock;
using Crux.Protos.Samples;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Logging;

namespace Crux.Client.Tests.Hosting;

public sealed class SettingsTests
{
    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData("30s", 30_000)]
    [InlineData("00:00:30", 30_000)]
    [InlineData("1m30s", 90_000)]
    [InlineData("0", 0)]
    public void Every_duration_takes_both_spellings(string text, int milliseconds)
    {
        foreach (var options in (object[])[new CruxClientOptions(), new CruxServiceOptions()])
        {
            var durations = options
                .GetType()
                .GetProperties()
                .Where(property => property.PropertyType == typeof(TimeSpan))
                .ToList();

            ClientSettings.Bind(
                Section(durations.Select(property => property.Name.ToUpperInvariant()), text),
                options,
                new UnknownSettings(Assert.Fail)
            );

            Assert.Equal(
                [TimeSpan.FromMilliseconds(milliseconds)],
                durations.Select(property => (TimeSpan)property.GetValue(options)!).Distinct()
            );
        }
    }

    [Fact]
    public void The_keys_of_the_node_and_the_CLI_get_no_warning()
    {
        var keys = typeof(CruxNodeOptions)
            .GetProperties()
            .Where(property => property.CanWrite || property.PropertyType.IsInterface)
            .Select(property => property.Name);

        new UnknownSettings(key => Assert.Fail($"Add {key} to UnknownSettings.OthersKeys.")).Check(
            Section([.. keys, "HOST", "OPERATOR_KEY"], "x").GetSection("Crux")
        );
    }

    [Fact]
    public async Task A_mistyped_key_is_named_once_and_is_the_only_warning_of_a_healthy_start()
    {
        await using var node = await LocalNode.StartNewAsync();
        using var logs = new CollectedLogs();
        await using var service = await TestService.StartAsync(
            node.Socket,
            "galumph2_3",
            options => options.HealthDeadline = options.HeartbeatPeriod = TimeSpan.FromMinutes(1),
            builder =>
            {
                builder.Configuration.AddConfiguration(Section(["DrainGarce", "DefaultDeadline", "KeyOverlap"], "30s"));
                builder.Services.AddSingleton<ILoggerFactory>(logs);
                builder.Services.AddCruxClient<Galumph.GalumphClient>("galumph2");
            }
        );

        await service.App.Services.GetRequiredService<HealthCheckService>().CheckHealthAsync(Cancel);
        await node.UntilListedAsync("galumph2", offers => offers.Count == 1, "registered");

        Assert.Equal(
            ["Warning 5015 Crux:DrainGarce is not a setting and has no effect: check its spelling."],
            logs.Lines.Where(line =>
                line.StartsWith("Warning", StringComparison.Ordinal)
                && (
                    line.Contains("Crux:", StringComparison.Ordinal)
                    || line.Contains("Degraded", StringComparison.Ordinal)
                )
            )
        );
    }

    [Theory]
    [InlineData("Other=1", LogLevel.Information, LogLevel.Warning)]
    [InlineData("Logging:LogLevel:Default=Error", LogLevel.Error, LogLevel.Error)]
    [InlineData("Logging:LogLevel:Microsoft.AspNetCore=Debug", LogLevel.Information, LogLevel.Debug)]
    public void The_static_form_logs_no_calls_unless_its_settings_say_so(string setting, LogLevel own, LogLevel calls)
    {
        // The daemon's appsettings.json lies beside the tests; its levels are cleared.
        using var logging = CruxHost.LoggingOf([
            "--Logging:LogLevel:Default=",
            "--Logging:LogLevel:Microsoft=",
            $"--{setting}",
        ]);

        LogLevel Least(string category) => Enum.GetValues<LogLevel>().First(logging.CreateLogger(category).IsEnabled);
        Assert.Equal((own, calls), (Least("Crux.Client"), Least("Microsoft.AspNetCore.Hosting.Diagnostics")));
    }

    [Fact]
    public async Task The_recipe_for_pages_serves_browsers_with_the_settings_of_the_gRPC_template()
    {
        await using var node = await LocalNode.StartNewAsync();
        ListenOptions pages = null!;
        await using var service = await TestService.StartAsync(
            node.Socket,
            "galumph2_3",
            extend: builder =>
            {
                builder.Configuration["Kestrel:EndpointDefaults:Protocols"] = "Http2";
                builder.WebHost.ConfigureKestrel(kestrel =>
                    kestrel.Listen(IPAddress.Loopback, 0, listen => (pages = listen).Protocols = HttpProtocols.Http1)
                );
            },
            map: app => app.MapGet("/", () => "page")
        );
        using var browser = new HttpClient(new SocketsHttpHandler { UseProxy = false });

        Assert.Equal("page", await browser.GetStringAsync(new Uri($"http://{pages.IPEndPoint}/"), Cancel));
        Assert.Contains(
            "listen => listen.Protocols = HttpProtocols.Http1",
            await File.ReadAllTextAsync(Path.Combine(RunningProgram.Root(), "docs/guides/csharp.md"), Cancel),
            StringComparison.Ordinal
        );
    }

    private static IConfiguration Section(IEnumerable<string> keys, string value) =>
        new ConfigurationBuilder()
            .AddInMemoryCollection(keys.Select(key => KeyValuePair.Create($"Crux:{key}", (string?)value)))
            .Build();
}
