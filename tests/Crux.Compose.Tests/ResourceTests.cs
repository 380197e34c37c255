using Crux.Khan;
using static Crux.Compose.Tests.MemoryFiles;

namespace Crux.Compose.Tests;

/// <summary>Reservations, the driver of logs and the addresses of ports mean what they do in Docker.</summary>
public sealed class ResourceTests
{
    [Theory]
    [InlineData("cpus: 1\nmem_limit: 64m", 0, 64)]
    [InlineData("cpu_quota: 100000", 0, 0)]
    [InlineData("cpus: 1\nmem_limit: 64m\nmem_reservation: 16m", 0, 16)]
    [InlineData("deploy: {resources: {limits: {cpus: 1}, reservations: {cpus: 0.25, memory: 32m}}}", 250, 32)]
    [InlineData("cpus: 1\nmem_limit: 64m\nx-crux: [reserve memory 8MiB]", 0, 8)]
    [InlineData("cpus: 1\nx-crux: [reserve cpu 0.5]", 500, 0)]
    public void A_reservation_is_booked_and_without_one_only_a_limit_of_memory(string keys, int millis, long mebibytes)
    {
        var program = KhanList.Read(TranslateWeb(keys).Has("cpu 1").Text).Services[0].Program;

        Assert.Equal((millis, mebibytes << 20), (program.BookedCpuMillis, program.BookedMemoryBytes));
    }

    [Fact]
    public void The_driver_none_keeps_no_output() => TranslateWeb("logging: {driver: none}").Has("logs off");

    [Theory]
    [InlineData("'8080:80'", " ipv6")]
    [InlineData("'0.0.0.0:8080:80'", "")]
    [InlineData("'0.0.0.0:8080:80', '[::]:8080:80'", " ipv6")]
    [InlineData("'[::]:8080:80'", " on 127.0.0.1 ipv6")]
    [InlineData("'127.0.0.1:8080:80', '[::1]:8080:80'", " on 127.0.0.1 ipv6 \"::1\"")]
    [InlineData("'[2001:db8::1]:8080:80', '192.0.2.1:8080:80'", " on 192.0.2.1 ipv6 \"2001:db8::1\"")]
    public void A_port_is_published_on_the_addresses_that_Docker_would_use(string ports, string end) =>
        TranslateWeb($"ports: [{ports}]").Has($"port tcp80 = 80 publish 8080{end}");
}
