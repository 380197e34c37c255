using Crux.Cli.Tests.Manifests;
using Crux.Client;
using Crux.Node.Systems;
using Crux.Node.Tests.Systems;
using Crux.Operations;
using Crux.Store;
using Crux.Store.Tests.Conformance;
using Crux.System.Tests.Lab;
using Microsoft.Extensions.Configuration;

namespace Crux.Cli.Tests.Info;

public sealed class BackupTests
{
    private const string Password = "correct-horse";

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_backup_with_its_secrets_moves_a_site_to_etcd_and_back_and_onto_empty_disks()
    {
        using var server = new EtcdServer();
        EtcdOptions? etcd = null;
        await using var flock = new SystemsFlock(OperatorShell.Systems)
        {
            Configure = (_, options) => options.Etcd = etcd,
        };
        await flock.StartAsync(1);
        await flock.SealAsync();
        var (crux, backup) = (new OperatorShell(flock), Path.Combine(flock.Folder, "mill.backup"));
        await crux.RunAsync("secret set shop4 db", input: Password);
        await crux.RunAsync("secret allow shop4 --all");

        foreach (
            var (target, warning) in new[] { (server.Options, "etcd does not hold"), (null, "kept its store in etcd") }
        )
        {
            await crux.RunAsync($"info backup {backup} --force");
            await flock.CrashAsync(1);
            etcd = target;
            await flock.StartAsync(1);
            // Neither an empty nor an outdated store is used meanwhile.
            var info = flock[1].GetSystem<GroupInfoSystem>();
            await Eventually.HoldsAsync(
                OperatorShell.Limit,
                () =>
                    string.Concat(info.Warnings) is var all && all.Contains(warning, StringComparison.Ordinal)
                        ? null
                        : all,
                Cancel
            );
            Assert.False(info.WhenCreatedAsync(Cancel).IsCompleted);
            await crux.RunAsync($"info restore {backup} --force", "Restored");
            await crux.RunAsync("info status", etcd is null ? "leader    n1" : "etcd      https://");
            Assert.Equal(
                etcd is null,
                (await crux.RunAsync("node safe-to-stop n1", code: ExitCode.No)).Out.Contains(
                    "store nodes",
                    StringComparison.Ordinal
                )
            );
            await crux.RunAsync($"manifest set shop4 {(etcd is null ? "keepers" : "etcd")}=yes");
        }

        await crux.RunAsync($"info backup {backup}", "exists", ExitCode.Refused);
        await crux.RunAsync($"info backup {backup} --force");
        Assert.DoesNotContain(Password, await File.ReadAllTextAsync(backup, Cancel), StringComparison.Ordinal);
        await flock.CrashAsync(1);
        crux.Node = 2;
        await flock.StartNodeAsync(2);
        await flock.WhenWholeAsync();
        await flock.SealAsync();
        await crux.RunAsync($"info restore {flock.KeyPath}", "not a file from 'crux info backup'", ExitCode.Refused);
        await crux.RunAsync($"info restore {backup}", "Add --force", ExitCode.Refused);
        await crux.RunAsync($"info restore {backup} --force");
        using var settings = new ConfigurationManager();
        settings.AddCruxManifest("shop4", options =>
            (options.Socket, options.StartTimeout) = (flock[2].SocketPath, OperatorShell.Limit)
        );
        Assert.Equal((Password, "yes", "yes"), (settings["db"], settings["etcd"], settings["keepers"]));
    }
}
