using System.Text;
using System.Text.Json.Nodes;
using Crux.Contracts.Instances;
using Crux.Launcher.Containers;
using Crux.Launcher.Protocol;

namespace Crux.Picket.Tests;

/// <summary>The consent file and an image's check, without a launcher.</summary>
public sealed class ContainerRulesTests
{
    [Theory]
    [InlineData("  mount \"/srv/my #1/\"\tread-only # \"films\"", "mount \"/srv/my #1\" read-only")]
    [InlineData("device \"/dev\"", "device \"/dev\"")]
    [InlineData("capability CAP_NET_ADMIN # for \"vpn1\"", "capability NET_ADMIN")]
    [InlineData("mount /srv", null)]
    [InlineData("mount \"/\"", null)]
    [InlineData("mount \"/srv/..\"", null)]
    [InlineData("mount \"/srv\" readonly", null)]
    [InlineData("mount \"/srv\" \"read-only\"", null)]
    [InlineData("mount \"/srv", null)]
    [InlineData("device \"/devices\"", null)]
    [InlineData("capability net_admin", null)]
    [InlineData("pid  host # for the exporter", "pid host")]
    [InlineData("host-gateway", "host-gateway")]
    [InlineData("mount \"/\" read-only", "mount \"/\" read-only")]
    public void A_line_of_the_consent_file_is_a_grant_or_is_named_and_ignored(string line, string? grant)
    {
        var consent = ConsentRules.Parse($"# A comment.\n\n{line}\r\ncapability KILL", "f");

        Assert.Equal(grant is null ? ["capability KILL"] : [grant, "capability KILL"], consent.Grants);
        Assert.Equal(grant is null, consent.Problem.StartsWith("Line 3 of f", StringComparison.Ordinal));
    }

    [Fact]
    public void Consent_to_the_whole_machine_covers_no_path_below_it()
    {
        string[] grants = ["mount \"/\" read-only"];
        Assert.Null(ConsentRules.FindMissing(Mounting("/"), grants));
        Assert.Equal("mount \"/etc\" read-only", ConsentRules.FindMissing(Mounting("/etc"), grants));
        Assert.Equal("pid host", ConsentRules.FindMissing(new() { HostPid = true }, grants));
        Assert.Equal("host-gateway", ConsentRules.FindMissing(new() { NodeNames = { "node" } }, grants));

        static ContainerSpec Mounting(string source) =>
            new()
            {
                Mounts =
                {
                    new MountSpec { Source = source, ReadOnly = true },
                },
            };
    }

    [Theory]
    [InlineData("""{"mounts":[{"source":"/","target":"/host"}]}""")]
    [InlineData("""{"timeZones":[{"source":"/etc/shadow","target":"/etc/localtime"}]}""")]
    [InlineData("""{"sysctls":[{"name":"vm.swappiness","value":"1"}]}""")]
    [InlineData("""{"sysctls":[{"name":"net.core.somaxconn","value":"1"}]}""")]
    [InlineData("""{"searchDomains":["a\nnameserver 10.0.0.1"]}""")]
    public void The_launcher_refuses_what_would_reach_the_machine(string json) =>
        Assert.NotNull(
            ContainerRules.FindProblem(new() { Image = true, Container = ContainerSpec.Parser.ParseJson(json) })
        );

    [Fact]
    public void The_times_of_a_block_take_the_place_of_those_of_the_image()
    {
        var run = JsonNode.Parse("""{"Healthcheck":{"Test":["CMD","a"],"Retries":2,"StartPeriod":600000000000}}""");
        Assert.Equal(TimeSpan.FromMinutes(11), CheckTimes.StartWithin(ImageCheck.Read(run, new())!));
        var own = new ContainerSpec
        {
            CheckPeriodMs = 1_000,
            CheckFailures = 5,
            CheckStartPeriodMs = 55_000,
        };
        Assert.Equal(TimeSpan.FromMinutes(1), CheckTimes.StartWithin(ImageCheck.Read(run, own)!));
    }

    [Theory]
    [InlineData("""{"Healthcheck":{"Test":["CMD","a","b c"]}}""", "a|b c 30000 30000 3")]
    [InlineData(
        """{"Healthcheck":{"Test":["CMD-SHELL","a b"],"Interval":1,"Timeout":900000000000,"Retries":1}}""",
        "/bin/sh|-c|a b 100 900000 1"
    )]
    [InlineData(
        """{"Healthcheck":{"Test":["CMD-SHELL","a"],"Interval":-1},"Shell":["bash","-ec"]}""",
        "bash|-ec|a 30000 30000 3"
    )]
    [InlineData("""{"Healthcheck":{"Test":["NONE"]}}""", null)]
    [InlineData("""{"Healthcheck":null}""", null)]
    public void An_images_check_becomes_an_exec_check(string json, string? expected) =>
        Assert.Equal(
            expected,
            ImageCheck.Read(JsonNode.Parse(json), new()) is { } it
                ? $"{string.Join('|', it.Command.Select(word => word.Parts[0].Literal))} {it.PeriodMs} {it.TimeoutMs} {it.MaxFailures}"
                : null
        );

    [Theory]
    [InlineData("""{"443/tcp":{},"80":{},"80/TCP":{},"53/udp":{}}""", new[] { 80, 443 })]
    [InlineData("""{"0/tcp":{},"70000/tcp":{},"-1":{},"http":{},"":{}}""", new int[0])]
    [InlineData("[80]", new int[0])]
    [InlineData("null", new int[0])]
    public void An_image_exposes_its_valid_tcp_ports(string ports, int[] expected)
    {
        var layer = $"sha256:{new string('0', 64)}";
        var text = $$"""{"os":"linux","config":{"ExposedPorts":{{ports}} },"rootfs":{"diff_ids":["{{layer}}"]} }""";
        using var json = new MemoryStream(Encoding.UTF8.GetBytes(text));

        Assert.Equal(expected, ImageConfig.Read(json).ExposedPorts);
    }

    [Theory]
    [InlineData("""{"Test":["CMD"]}""")]
    [InlineData("""{"Test":["CMD",""]}""")]
    [InlineData("""{"Test":"true"}""")]
    [InlineData("""{"Test":["CMD","a"],"Interval":"5s"}""")]
    [InlineData("7")]
    public void A_malformed_check_is_refused(string json) =>
        Assert.Throws<InstanceRefusedException>(() =>
            ImageCheck.Read(JsonNode.Parse($$"""{"Healthcheck":{{json}} }"""), new())
        );
}
