using Crux.Monitoring.Telemetry;
using Crux.Node;

namespace Crux.Monitoring.Tests;

public sealed class TelemetryOptionsTests
{
    private const string Endpoint = "OTEL_EXPORTER_OTLP_ENDPOINT=http://collector:4317";

    [Theory]
    [InlineData("OTEL_SERVICE_NAME=x OTEL_EXPORTER_OTLP_ENDPOINT=", false, false)]
    [InlineData(Endpoint, true, true)]
    [InlineData(Endpoint + " OTEL_TRACES_EXPORTER=None", true, false)]
    [InlineData(Endpoint + " OTEL_SDK_DISABLED=TRUE", false, false)]
    [InlineData("OTEL_EXPORTER_OTLP_TRACES_ENDPOINT=https://collector/v1/traces", false, true)]
    [InlineData("OTEL_METRICS_EXPORTER=otlp", true, false)]
    public void The_standard_variables_choose_the_signals(string variables, bool metrics, bool traces) =>
        Assert.Equal(new(null, metrics, traces), Read(null, variables) with { PushesLogs = false });

    [Theory]
    [InlineData("9464", "", "an IP address and a port")]
    [InlineData(null, "OTEL_EXPORTER_OTLP_ENDPOINT=collector:4317", "starts with http://")]
    [InlineData("127.0.0.1:9464", "OTEL_SDK_DISABLED=true", "Remove one")]
    public void A_setting_that_would_not_work_is_refused(string? listen, string variables, string advice) =>
        Assert.Contains(advice, Assert.Throws<NodeStartException>(() => Read(listen, variables)).Message);

    private static TelemetryOptions Read(string? listen, string variables) =>
        TelemetryOptions.Read(listen, name =>
            variables.Split(' ').Select(it => it.Split('=')).FirstOrDefault(pair => pair[0] == name)?[1]
        );
}
