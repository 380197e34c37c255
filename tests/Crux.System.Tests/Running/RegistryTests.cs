using System.Text.RegularExpressions;
using Crux.System.Tests.Lab;

namespace Crux.System.Tests.Running;

/// <summary>What plans and applies ask of a private registry. The services have no instance, since only their images matter.</summary>
public sealed class RegistryTests
{
    private const string Registry = PrivateRegistry.Address;
    private const string Apply = "crux apply compose.yaml";

    private const string Project = $$"""
        name: shop
        services:
          web: {image: '{{Registry}}/web:${WEB:-1}', scale: 0, command: first, depends_on: [heal]}
          db: {image: '{{Registry}}/db:1', scale: 0, volumes: [/data]}
          heal: {image: willfarrell/autoheal, volumes: ['/var/run/docker.sock:/var/run/docker.sock']}
        """;

    [Fact]
    public async Task An_image_that_the_flock_holds_costs_no_pull_and_needs_no_registry()
    {
        await using var flock = await RunningFlock.CreateAsync(1);
        var (registry, _) = await StartAsync(flock);

        var first = await registry.CountAsync($"{Apply} --skip heal");
        Assert.Equal(2, first.Pulls);
        var again = await registry.CountAsync($"crux plan compose.yaml --skip heal; {Apply} --skip heal");
        Assert.Contains("is unchanged", again.Output);
        Assert.Equal((0, 4), (again.Pulls, again.Heads));

        var limited = await registry.CountAsync(
            $"touch limit-HEAD limit-GET; sed -i s/first/second/ compose.yaml; {Apply} --skip heal"
        );
        Assert.Contains("Applied the list", limited.Output);
        Assert.Contains("web:1 was not checked for a newer image", limited.Output);
        var refused = await registry.CountAsync($"WEB=2 {Apply} --skip heal", expected: 1);
        Assert.Contains("limits pulls (429 Too Many Requests). The flock does not hold this image", refused.Output);
    }

    [Fact]
    [Trait("Length", "Long")]
    public async Task Digests_other_lists_moved_tags_logins_and_outages_cost_only_the_pulls_that_they_need()
    {
        await using var flock = await RunningFlock.CreateAsync(1);
        var (registry, digest) = await StartAsync(flock);
        const string Rest = $"{Apply} --skip heal";
        Assert.Contains("--skip heal", (await registry.CountAsync(Apply, expected: 1)).Output);
        await registry.CountAsync(Rest);

        var pinned = await registry.CountAsync(
            $"sed '/db:/d' compose.yaml >one.yaml; WEB=1@{digest} crux apply one.yaml -p pinned --skip heal"
        );
        Assert.Equal((0, 0), (pinned.Pulls, pinned.Heads));
        Assert.Equal(0, (await registry.CountAsync($"{Rest} -p other")).Pulls);

        // A key that has never met the flock's root key does not sign what only the node vouches for.
        const string AsOther = $"CRUX__OPERATOR_KEY=ci.operator {Rest}";
        var doubted = await registry.CountAsync(
            $"crux operator key ci; crux operator add ci --role operate --key ci.operator.pub; {AsOther}"
        );
        Assert.Equal(2, doubted.Pulls);
        var believe = Regex.Match(doubted.Output, @"--believe \w+").Value;
        Assert.Equal(0, (await registry.CountAsync($"{AsOther} {believe}; {AsOther}")).Pulls);

        // The service with storage keeps its image, so the new one is not even looked at.
        await registry.PushAsync("new", "db:1");
        var kept = await registry.CountAsync(Rest);
        Assert.Contains("db:1 has a newer image", kept.Output);
        Assert.Contains("is unchanged", kept.Output);
        Assert.Equal(0, kept.Pulls);

        await registry.PushAsync("new", "web:1");
        var moved = await registry.CountAsync($"touch limit-GET; {Rest}", expected: 1);
        Assert.Contains($"To keep the one that runs, write {Registry}/web:1@{digest}", moved.Output);
        Assert.Contains("Applied the list", (await registry.CountAsync($"rm limit-GET; {Rest} --pull")).Output);
        Assert.DoesNotContain("newer image", (await registry.CountAsync(Rest)).Output);

        await LogInInOtherWaysAsync(flock, registry, Rest);

        registry.Kill();
        var down = await registry.CountAsync($"sed -i s/first/second/ compose.yaml; {Rest}");
        Assert.Contains("the error 502", down.Output);
        Assert.Contains("Applied the list", down.Output);
        Assert.Contains("Without --pull", (await registry.CountAsync($"{Rest} --pull", expected: 1)).Output);
        Assert.Contains("does not hold this image", (await registry.CountAsync($"WEB=2 {Rest}", expected: 1)).Output);
        Assert.Contains(
            "no answer within 5",
            (await registry.CountAsync($"kill -STOP $(cat front.pid); {Rest}")).Output
        );
        Assert.Contains("can't be reached", (await registry.CountAsync($"kill -KILL $(cat front.pid); {Rest}")).Output);
    }

    private static async Task LogInInOtherWaysAsync(RunningFlock flock, PrivateRegistry registry, string apply)
    {
        var denied = await registry.CountAsync($"mv home/run/containers/auth.json login.json; {apply}", expected: 1);
        Assert.Contains("skopeo login", denied.Output);
        var docker = await registry.CountAsync($"install -D login.json home/.docker/config.json; {apply}");
        Assert.Equal((0, 2), (docker.Pulls, docker.Heads));

        flock.Write("home/.docker/config.json", $$"""{"credHelpers": {"{{Registry}}": "lab"} }""");
        flock.Write(
            "docker-credential-lab",
            $$"""
            #!/bin/sh
            [ "$(cat)" = {{Registry}} ] && echo '{"Username": "ann", "Secret": "quince"}'
            """
        );
        var helped = await registry.CountAsync($"PATH=$LAB:$PATH; {apply}");
        Assert.Equal((0, 2), (helped.Pulls, helped.Heads));

        // No login goes to a registry whose certificate is not trusted.
        var untrusted = await registry.CountAsync(
            $"PATH=$LAB:$PATH; mv home/.config/containers/certs.d .; {apply}",
            expected: 1
        );
        Assert.Contains("x509", untrusted.Output);
        Assert.Equal((0, 0), (untrusted.Pulls, untrusted.Heads));
        await registry.CountAsync("mv certs.d home/.config/containers; cp login.json home/.docker/config.json");
    }

    /// <returns>The digest is that of <c>web:1</c>.</returns>
    private static async Task<(PrivateRegistry Registry, string Digest)> StartAsync(RunningFlock flock)
    {
        var lab = flock.Flock.Lab.Directory;
        var shell = new OperatorShell(flock, flock.Nodes[0], lab.FullName);
        flock.Nodes[0].Start();
        var registry = new PrivateRegistry(flock, shell);
        await registry.StartAsync();
        var images = new[] { "web", "db", "new" }.ToDictionary(
            name => name,
            name => new TestImage(lab.In(name), $$"""{"Cmd":["{{name}}"]}""", [])
        );
        await registry.PushAsync("web", "web:1");
        await registry.PushAsync("db", "db:1");
        flock.Write("compose.yaml", Project);
        await shell.UntilAsync("crux flock seal --solo");
        await flock.UntilAsync(["lists"], _ => true);
        return (registry, images["web"].Digest);
    }
}
