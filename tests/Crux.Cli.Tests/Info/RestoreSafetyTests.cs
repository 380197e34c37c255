using Crux.Cli.Tests.Manifests;
using Crux.Daemon;
using Crux.Node.Tests.Systems;
using Crux.Operations;

namespace Crux.Cli.Tests.Info;

public sealed class RestoreSafetyTests : IAsyncLifetime
{
    private readonly SystemsFlock _flock = new(BuiltInSystems.List)
    {
        Configure = (_, options) => options.S3.Listen = $"{options.Address}:23900",
    };

    private OperatorShell Root => field ??= new(_flock);

    public async ValueTask InitializeAsync()
    {
        await _flock.StartAsync(1);
        await _flock.SealAsync();
        await Root.RunAsync("lists");
    }

    public ValueTask DisposeAsync() => _flock.DisposeAsync();

    [Fact]
    public async Task A_restore_in_a_script_holds_unless_it_is_told_not_to()
    {
        var backup = At("plain.backup");
        await Root.RunAsync($"info restore {backup} --force --hold --no-hold", "exclude each other", ExitCode.Usage);
        await Root.RunAsync($"info backup {backup}");

        await Root.RunAsync($"info restore {backup} --force", "The scheduler is on hold");
        Assert.True(await IsHeldAsync());

        await Root.RunAsync($"info restore {backup} --force --no-hold");
        Assert.False(await IsHeldAsync());
    }

    [Fact]
    public async Task What_was_removed_after_a_backup_stays_removed_and_the_rest_comes_back()
    {
        var empty = At("empty.backup");
        var backup = At("access.backup");
        await Root.RunAsync($"info backup {empty}");
        await Root.RunAsync("horde create shop --nodes all");
        var gone = await GrantAsync("gone");
        var kept = await GrantAsync("kept");
        await Root.RunAsync("s3 key new leaked");
        await Root.RunAsync("s3 key new fine");
        await Root.RunAsync("secret set db1 password", input: "pear");
        await Root.RunAsync("manifest set db1 size=then");
        await Root.RunAsync("secret allow db1 --all");
        await Root.RunAsync("secret allow db1 --service web1 --service report1");
        await Root.RunAsync($"info backup {backup}");

        await Root.RunAsync("horde operator remove gone --horde shop");
        await Root.RunAsync("s3 key rm leaked");
        await Root.RunAsync("secret allow db1 --remove --all");
        await Root.RunAsync("secret allow db1 --remove --service report1");
        await Root.RunAsync("manifest set db1 size=now");
        var restored = await Root.RunAsync($"info restore {backup} --force");

        Assert.Matches("(?s)operator\\s+shop/gone.*S3\\s+key\\s+leaked.*secrets\\s+of\\s+db1", restored.Out);
        await Root.RunAsync($"horde operator list --horde shop {kept}", "kept");
        Assert.DoesNotContain("gone", (await Root.RunAsync("horde operator list --horde shop")).Out);
        await Root.RunAsync($"lists --horde shop {gone}", code: ExitCode.Refused);
        Assert.Matches("^(?!.*leaked).*fine", (await Root.RunAsync("s3 key ls --json")).Out);
        var manifest = (await Root.RunAsync("manifest get db1 --json")).Out;
        Assert.Matches("then.*web1", manifest);
        Assert.DoesNotMatch("report1|\"\\*\"", manifest);
        // The root key's signature holds.
        await Root.RunAsync("manifest set db1 size=later");

        // A detour over a backup from before all of them forgets no removal.
        await Root.RunAsync($"info restore {empty} --force");
        await Root.RunAsync($"info restore {backup} --force");
        Assert.DoesNotContain("gone", (await Root.RunAsync("horde operator list --horde shop")).Out);
        Assert.DoesNotContain("leaked", (await Root.RunAsync("s3 key ls")).Out);
    }

    private string At(string name) => Path.Combine(_flock.Folder, name);

    // Returns the options with which crux uses the new key.
    private async Task<string> GrantAsync(string name)
    {
        await Root.RunAsync($"operator key {name} --out {_flock.Folder}");
        await Root.RunAsync($"horde operator add {name} --role deploy --key {At(name)}.operator.pub --horde shop");
        return $"--host {_flock[1].View.Current.Members[0].Address} --node-id {_flock[1].Id} --operator-key {At(name)}.operator";
    }

    private async Task<bool> IsHeldAsync() =>
        (await Root.RunAsync("info list crux/placement/")).Out.Contains("holds/store", StringComparison.Ordinal);
}
