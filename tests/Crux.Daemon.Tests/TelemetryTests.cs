using System.Net;
using System.Net.Sockets;
using System.Text;
using Crux.Protos;
using Grpc.Net.Client;

namespace Crux.Daemon.Tests;

public sealed class TelemetryTests : IDisposable
{
    private readonly DaemonFiles _files = new();

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Metrics_and_traces_go_where_the_standard_variables_say()
    {
        var url = $"http://{_files.AddressOf(5)}:24318/";
        using var collector = new HttpListener { Prefixes = { url } };
        collector.Start();
        await using var fulcrum = FulcrumProcess.Start(
            _files.Directory,
            _files.Flags("run", 1),
            ("OTEL_EXPORTER_OTLP_ENDPOINT", url),
            ("OTEL_EXPORTER_OTLP_PROTOCOL", "http/protobuf"),
            ("OTEL_EXPORTER_OTLP_HEADERS", "tenant=blue"),
            ("OTEL_METRIC_EXPORT_INTERVAL", "200"),
            ("OTEL_BSP_SCHEDULE_DELAY", "100"),
            ("OTEL_SERVICE_NAME", "edge-daemon"),
            ("no_proxy", _files.AddressOf(5))
        );
        await fulcrum.Says("serves on");

        using var limit = new CancellationTokenSource(FulcrumProcess.Patience);
        List<(string Path, string Word)> missing =
        [
            ("/v1/metrics", "crux.flock.members"),
            ("/v1/traces", "crux.v1.Operator/GetStatus"),
        ];
        while (missing.Count > 0)
        {
            await AskStatusAsync();
            var call = await collector.GetContextAsync().WaitAsync(limit.Token);
            var body = await new StreamReader(call.Request.InputStream, Encoding.Latin1).ReadToEndAsync(Cancel);
            Assert.Equal("blue", call.Request.Headers["tenant"]);
            Assert.Contains("edge-daemon", body);
            missing.RemoveAll(it => it.Path == call.Request.RawUrl && body.Contains(it.Word));
            call.Response.Close();
        }

        // The collector no longer answers, which must not keep the node from stopping.
        fulcrum.Signal("TERM");
        Assert.Equal(0, await fulcrum.Exit());
    }

    // The packaged fulcrum is one native file, so only the other build shows what is loaded.
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task The_telemetry_library_is_loaded_only_for_an_exporter(bool exports)
    {
        var collector = _files.AddressOf(5);
        (string, string)[] variables = exports
            ? [("OTEL_EXPORTER_OTLP_ENDPOINT", $"http://{collector}:24319/"), ("no_proxy", collector)]
            : [];
        await using var fulcrum = FulcrumProcess.StartPlain(_files.Directory, _files.Flags("run", 1), variables);
        await fulcrum.Says("serves on");
        await AskStatusAsync();
        Assert.Equal(exports, fulcrum.Maps.Contains("OpenTelemetry"));
    }

    [Fact]
    public async Task A_metrics_port_in_use_refuses_the_start()
    {
        using var other = new TcpListener(IPAddress.Loopback, 0);
        other.Start();
        await using var fulcrum = FulcrumProcess.Start(
            _files.Directory,
            [.. _files.Flags("run", 1), "--metrics", $"{other.LocalEndpoint}"]
        );
        Assert.Equal(ExitCode.Refused, await fulcrum.Exit());
        Assert.Contains("Give --metrics a free port", fulcrum.Output);
    }

    public void Dispose() => _files.Dispose();

    private async Task AskStatusAsync()
    {
        using var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        await socket.ConnectAsync(new UnixDomainSocketEndPoint(Path.Combine(_files.Directory, "1.sock")), Cancel);
        using var handler = new SocketsHttpHandler
        {
            UseProxy = false,
            ConnectCallback = (_, _) => new(new NetworkStream(socket)),
        };
        using var channel = GrpcChannel.ForAddress("http://localhost", new() { HttpHandler = handler });
        await new Operator.OperatorClient(channel).GetStatusAsync(new(), cancellationToken: Cancel);
    }
}
