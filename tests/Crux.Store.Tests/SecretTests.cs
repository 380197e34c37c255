using Crux.Client;
using Crux.Documents;
using Crux.Node.Security;
using Crux.Node.Tests.Systems;
using Crux.Store.Manifests;
using Crux.Store.Secrets;
using Crux.Store.Wire;
using Crux.System.Tests.Lab;
using Google.Protobuf;
using Microsoft.Extensions.Configuration;

namespace Crux.Store.Tests;

public sealed class SecretTests
{
    private const string Password = "correct horse";

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public void A_secret_opens_only_for_its_application_and_only_the_root_key_recovers_it()
    {
        using OperatorKey root = OperatorKey.Create(),
            other = OperatorKey.Create();
        var (secret, again) = (
            SecretCodec.Seal("shop4", Password, root.PublicKey),
            SecretCodec.Seal("shop4", Password, root.PublicKey)
        );
        var reference = SecretCodec.ReferenceOf(secret);
        Assert.Equal(Password, SecretCodec.Open("shop4", reference, secret));
        Assert.Null(SecretCodec.Open("mail1", reference, secret));
        Assert.Null(SecretCodec.Open("shop4", reference, again));
        Assert.Equal(secret.Envelope.Length, SecretCodec.Seal("shop4", "x", root.PublicKey).Envelope.Length);
        Assert.Equal(secret.Key, SecretCodec.RecoverKey(secret.Envelope.Span, root));
        Assert.Null(SecretCodec.RecoverKey(secret.Envelope.Span, other));
    }

    [Fact]
    public void Without_a_node_an_application_starts_only_if_its_manifest_is_optional()
    {
        var socket = Path.Combine(Path.GetTempPath(), Path.GetRandomFileName());
        var required = new ConfigurationBuilder().AddCruxManifest("shop4", options =>
            (options.Socket, options.StartTimeout) = (socket, TimeSpan.FromMilliseconds(100))
        );
        Assert.Contains(
            socket,
            Assert.Throws<InvalidOperationException>(required.Build).Message,
            StringComparison.Ordinal
        );
        using var optional = new ConfigurationManager();
        optional
            .AddCommandLine(["a=1"])
            .AddCruxManifest("shop4", options =>
                (options.Socket, options.StartTimeout, options.Optional) = (socket, Timeout.InfiniteTimeSpan, true)
            );
        Assert.Equal("1", optional["a"]);
    }

    [Fact]
    public Task A_secret_is_stored_encrypted_and_reaches_only_the_nodes_of_its_application() =>
        DeliverAsync(replacesVoter: false);

    [Fact, Trait("Length", "Long")]
    public Task The_keys_of_secrets_follow_the_voters() => DeliverAsync(replacesVoter: true);

    private static async Task DeliverAsync(bool replacesVoter)
    {
        HashSet<(NodeId, string)> placed = [];
        await using var flock = new SystemsFlock(
            InfoFlock.Entry(InfoFlock.Patient with { CompactAfterBytes = 4096 }),
            new("manifests", (context, earlier) =>
                new ManifestSystem(context, earlier.Get<IGroupInfo>())
                {
                    RunsApplication = (node, app) => placed.Contains((node, app)),
                }
            )
        );
        await flock.StartAsync(4);
        await flock.SealAsync();
        await Eventually.HoldsAsync(
            InfoFlock.Limit,
            () => flock.Nodes.All(node => node.View.Current.Voters.Length == 3) ? null : "not three voters",
            Cancel
        );
        var view = flock[1].View.Current;
        var (leader, outsider) = (
            flock.NumberOf(view.Leader!.Value),
            flock.Nodes.Single(node => !view.Voters.Contains(node.Id))
        );
        var (system, info) = (outsider.GetSystem<ManifestSystem>(), outsider.GetSystem<IGroupInfo>());
        async Task<Manifest> SetAsync(string app, int version, OpenSecret secret, bool isStored = false)
        {
            var manifest = Manifest.Sign(
                flock.Key.Signer,
                SystemsFlock.FlockId,
                new()
                {
                    App = app,
                    Version = version,
                    Secrets = { ["db"] = SecretCodec.ReferenceOf(secret) },
                }
            );
            var revision = (await info.GetAsync(ManifestKeys.Current + app, Cancel))?.Revision ?? 0;
            Assert.True(
                (
                    await system.Store.CommitAsync(
                        new()
                        {
                            Document = ByteString.CopyFrom(manifest.Raw.Span),
                            BaseRevision = revision,
                            Secrets = { isStored ? [] : new[] { secret }.OfType<OpenSecret>() },
                        },
                        Cancel
                    )
                ).Succeeded
            );
            return manifest;
        }
        async Task RefusedAsync(Manifest manifest, string name, string part) =>
            Assert.Contains(
                part,
                (
                    await Assert.ThrowsAsync<SecretException>(() => system.ReadSecretsAsync(manifest, [name], Cancel))
                ).Message,
                StringComparison.Ordinal
            );

        var secrets = Enumerable
            .Range(0, ManifestRules.KeptVersions + 1)
            .Select(i => SecretCodec.Seal("shop4", $"{Password} {i}", flock.Key.PublicKey))
            .ToList();
        List<Manifest> versions = [];
        foreach (var secret in secrets)
            versions.Add(await SetAsync("shop4", versions.Count + 1, secret));
        await RefusedAsync(versions[1], "db", "no list places it there");
        var (lent, other) = (versions[2].Secrets["db"], versions[3].Secrets["db"]);
        flock[leader].GetSystem<ManifestSystem>().LendsSecret = (_, _, reference) => reference == lent;
        Assert.Equal($"{Password} 2", (await system.Delivery.ReadAsync("shop4", [lent], Cancel))[lent]);
        await Assert.ThrowsAsync<SecretException>(() => system.Delivery.ReadAsync("shop4", [lent, other], Cancel));
        Assert.Throws<SecretException>(() =>
            flock[leader]
                .GetSystem<ManifestSystem>()
                .Holder.Share(outsider.Id, new() { Ids = { SecretCodec.IdOf(secrets[1].Key) } })
        );

        placed.Add((outsider.Id, "mail1"));
        await info.CommitAsync(
            new(
                [],
                [new(ManifestKeys.SecretsOf("mail1") + versions[1].Secrets["db"], secrets[1].Envelope.ToByteArray())]
            ),
            Cancel
        );
        await RefusedAsync(await SetAsync("mail1", 1, secrets[1], isStored: true), "db", "altered");

        placed.Add((outsider.Id, "shop4"));
        Assert.Equal($"{Password} 1", (await system.ReadSecretsAsync(versions[1], ["DB"], Cancel))["db"]);
        await RefusedAsync(versions[0], "db", "no longer stored");
        await RefusedAsync(versions[1], "other", "crux secret set shop4 other");
        Assert.Empty(FilesWith(flock, ByteString.CopyFromUtf8(Password)));
        Assert.Equal(
            view.Voters.Select(voter => Path.Combine(flock.FolderOf(flock.NumberOf(voter), "secrets"), "keys")).Order(),
            FilesWith(flock, secrets[1].Key).Order()
        );

        // The next leader serves them.
        await flock[leader].StopAsync(Cancel);
        await flock.CrashAsync(leader);
        await flock.WhenWholeAsync();
        Assert.Equal($"{Password} 2", (await system.ReadSecretsAsync(versions[2], ["db"], Cancel))["db"]);
        if (!replacesVoter)
            return;
        await Eventually.HoldsAsync(
            InfoFlock.Limit,
            () => FilesWith(flock, secrets[1].Key).Count == 4 ? null : "the new voter has no keys",
            Cancel
        );
        await flock.StartNodeAsync(leader);
        await Eventually.HoldsAsync(
            InfoFlock.Limit,
            () => FilesWith(flock, secrets[1].Key).Count == 3 ? null : "the former voter still has keys",
            Cancel
        );
    }

    private static List<string> FilesWith(SystemsFlock flock, ByteString bytes) =>
        [
            .. from file in new DirectoryInfo(flock.Folder).GetFiles("*", SearchOption.AllDirectories)
            where
                file is { Exists: true, Length: > 0, Extension: not (".tmp" or ".new") }
                && File.ReadAllBytes(file.FullName).AsSpan().IndexOf(bytes.Span) >= 0
            select file.FullName,
        ];
}
