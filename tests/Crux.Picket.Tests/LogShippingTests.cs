using System.Text.RegularExpressions;
using Crux.Monitoring.Shipping;
using Crux.Picket.Tests.Lab;
using Crux.Placement.Logs;
using Crux.System.Tests.Lab;
using Microsoft.Extensions.Time.Testing;
using static Crux.Picket.Tests.Lab.Specs;

namespace Crux.Picket.Tests;

public sealed class LogShippingTests
{
    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Each_line_reaches_the_collector_once_across_its_outage_a_restart_and_the_end_of_the_instance()
    {
        await using var lab = await PicketLab.StartAsync();
        using var collector = new WebhookServer();
        var clock = new FakeTimeProvider(DateTimeOffset.UtcNow.AddMinutes(-5));
        var archive = new LogArchive(Path.Combine(lab.Flock.Folder, "logs"), lab.Picket);
        var variables = new Dictionary<string, string>
        {
            ["OTEL_EXPORTER_OTLP_ENDPOINT"] = $"{collector.Url}otlp",
            ["OTEL_EXPORTER_OTLP_LOGS_PROTOCOL"] = "http/protobuf",
            ["OTEL_EXPORTER_OTLP_HEADERS"] = "Authorization=Basic%20eDp5",
        };
        const string Talk =
            "echo line-1; printf line-; until [ -e go ]; do sleep 0.1; done; echo 2; echo line-3; exec sleep 600";
        await lab.RunAsync(Script("web", Talk));
        await PicketLab.UntilAsync(async () => await lab.LogAsync("web") == "line-1\nline-", "the first line");

        using (var first = Start())
        {
            await first.PassAsync(Cancel);
            var (head, body) = Assert.Single(collector.Requests);
            Assert.Equal(("/otlp/v1/logs", "Basic eDp5"), (head.RawUrl, head.Headers["Authorization"]));
            Assert.Matches("(?s)service.name.{4}job1.*service.namespace.{4}shop.*crux.node.{4}n1", body);
            Assert.Equal("line-1", Received());

            collector.Answer = answer => answer.StatusCode = 503;
            await lab.ShellAsync("web", "touch go");
            await PicketLab.UntilAsync(async () => await lab.LogAsync("web", lines: 1) == "line-3\n", "the last line");
            await first.PassAsync(Cancel);
            clock.Advance(TimeSpan.FromMinutes(1));
            Assert.StartsWith("The collector takes no logs: it answered 503.", first.Warning);
        }

        await lab.StopAsync("web");
        await new ArchiveDriver(archive, lab.Picket, _ => "shop", clock).PassAsync(await lab.ListAsync(), Cancel);
        await lab.Picket.MeasureDiskAsync(prune: true, Cancel);
        await PicketLab.UntilAsync(async () => await lab.ListAsync() is [], "the launcher to forget it");
        collector.Requests.Clear();
        collector.Answer = _ => { };
        using var second = Start();
        await second.PassAsync(Cancel);
        await second.PassAsync(Cancel);
        Assert.Equal(("line-2 line-3", null), (Received(), second.Warning));

        ShippingDriver Start() =>
            new(
                Path.Combine(lab.Flock.Folder, "shipped"),
                ShippingOptions.Read(variables.GetValueOrDefault),
                [("crux.node", "n1")],
                lab.Picket,
                archive,
                _ => "shop",
                clock
            );

        string Received() => string.Join(' ', collector.Requests.SelectMany(it => Regex.Matches(it.Body, @"line-\d?")));
    }
}
