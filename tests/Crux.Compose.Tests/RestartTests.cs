using Crux.Khan;
using Crux.Khan.Model;

namespace Crux.Compose.Tests;

/// <summary>When a service is restarted, and whether two of its instances may overlap.</summary>
public sealed class RestartTests
{
    [Theory]
    [InlineData("ports: ['80']", "")]
    [InlineData("expose: ['80']", "")]
    [InlineData("x-crux: ['port http = 80', 'route \"shop.example\"']", "")]
    [InlineData("", "depends_on: [app]")]
    [InlineData("", "environment: {URL: 'http://app/api'}")]
    [InlineData("networks: {default: {aliases: [api]}}", "environment: {API_HOST: api}")]
    [InlineData("", "configs: [upstream]")]
    public void What_serves_is_restarted_after_a_failure_and_may_overlap(string own, string other)
    {
        var program = Translate(own, other);

        Assert.True(program is { Restart: RestartRule.OnFailure, StartAttempts: 0, IsStopFirst: false });
    }

    [Theory]
    [InlineData("", "")]
    [InlineData("", "environment: {POSTGRES_DB: app}")]
    [InlineData("environment: {SELF: 'http://app'}\ndepends_on: [other]", "")]
    [InlineData("deploy: {replicas: 1, resources: {limits: {memory: 1g}}}", "")]
    public void Anything_else_runs_once_and_stops_before_its_successor_starts(string own, string other)
    {
        var program = Translate(own, other);

        Assert.True(program is { Restart: RestartRule.Never, IsRestartDefault: true, IsStopFirst: true });
    }

    [Theory]
    [InlineData("deploy: {replicas: 2}", false)]
    [InlineData("deploy: {update_config: {order: start-first}}", true)]
    [InlineData("x-crux: [start-first]", true)]
    public void Replicas_and_start_first_may_overlap(string own, bool isStartFirst)
    {
        var program = Translate(own);

        Assert.Equal(
            (false, isStartFirst, RestartRule.Never),
            (program.IsStopFirst, program.IsStartFirst, program.Restart)
        );
    }

    [Theory]
    [InlineData("restart: always", RestartRule.Always, 0)]
    [InlineData("restart: 'no'\nports: ['80']", RestartRule.Never, 0)]
    [InlineData("restart: on-failure:3", RestartRule.OnFailure, 4)]
    [InlineData("deploy: {mode: replicated, restart_policy: {condition: none}}", RestartRule.Never, 0)]
    [InlineData("x-crux: [restart always]", RestartRule.Always, 0)]
    public void An_explicit_rule_is_obeyed(string own, RestartRule rule, int attempts)
    {
        var program = Translate(own);

        Assert.Equal(
            (rule, attempts, attempts > 0),
            (program.Restart, program.StartAttempts, program.CountsAllAttempts)
        );
        Assert.False(program.IsRestartDefault);
    }

    [Theory]
    [InlineData("", "networks: {default: {driver: overlay}}", true)]
    [InlineData("restart: always", "networks: {default: {driver: overlay}}", true)]
    [InlineData("deploy: {placement: {constraints: [node.role == manager]}}", "", true)]
    [InlineData("deploy: {replicas: 2}", "version: '3.8'", true)]
    [InlineData("deploy: {replicas: 2}", "", false)]
    [InlineData("", "version: '3.8'", false)]
    [InlineData("deploy: {mode: global}\nrestart: always", "", false)]
    [InlineData("deploy: {mode: global}\ndepends_on: {app: {condition: service_healthy}}", "", false)]
    public void A_stack_for_Swarm_is_always_restarted(string other, string top, bool isForSwarm) =>
        Assert.Equal(isForSwarm, Translate("", other, top).Restart == RestartRule.Always);

    [Fact]
    public void A_job_of_Swarm_is_tried_again() =>
        Assert.True(
            Translate("deploy: {mode: replicated-job}") is { IsJob: true, Retries: > 0, IsRestartDefault: true }
        );

    private static ProgramSettings Translate(string own, string other = "", string top = "")
    {
        var translation = MemoryFiles.Translate(
            $$"""
            name: shop
            {{top}}
            configs: {upstream: {content: "server app:8000;"} }
            services:
              app:
                image: app
                {{own.Replace("\n", "\n    ", StringComparison.Ordinal)}}
              other:
                image: other
                {{other.Replace("\n", "\n    ", StringComparison.Ordinal)}}
            """
        );
        translation.Lines();
        return KhanList.Read(translation.Text).Services.Single(it => it.Name == "shop-app").Program;
    }
}
