using System.Formats.Tar;
using Crux.Cli.Tests.Manifests;
using Crux.Contracts.Info;
using Crux.Daemon;
using Crux.Documents;
using Crux.Intent;
using Crux.Intent.Lists;
using Crux.Intent.Snapshots;
using Crux.Node.Systems;
using Crux.Node.Tests.Systems;
using Crux.Operations;
using Crux.Placement;
using Crux.Store;
using Crux.Store.Manifests;
using Crux.System.Tests.Lab;
using Google.Protobuf;
using Grpc.Core;

namespace Crux.Cli.Tests.Applying;

/// <summary>One in-process node with all systems, shared by the tests of a class. Their services match no node, so no process starts.</summary>
public sealed class ApplyFlock : IAsyncLifetime
{
    /// <summary>The lines that each service of a Compose file needs.</summary>
    internal const string Nowhere = "image: app, x-crux: ['where name == \"none\"']";

    private ManifestSystem _manifests = null!;

    public ApplyFlock()
    {
        var mortal = new SystemEntry("manifests", (node, earlier) =>
        {
            Info.Store = earlier.Get<IGroupInfo>();
            return _manifests = new ManifestSystem(node, Info);
        });
        Flock = new([
            .. BuiltInSystems.List.Select(it => it.Name == mortal.Name ? mortal : it),
            new("mortal", _ => Info),
        ]);
    }

    internal MortalInfo Info { get; } = new();

    internal SystemsFlock Flock { get; }

    internal OperatorShell Root => field ??= new(Flock);

    private Crux.Placement.Placements.PlacementsClient Scheduler => field ??= new(Flock.Connect(Flock[1]));

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync()
    {
        await Flock.StartAsync(1);
        await Flock.SealAsync();
        await Root.RunAsync("lists");
    }

    public ValueTask DisposeAsync() => Flock.DisposeAsync();

    internal string At(string name) => Path.Combine(Flock.Folder, name);

    internal string Write(string name, string text)
    {
        Directory.CreateDirectory(Path.GetDirectoryName(At(name))!);
        File.WriteAllText(At(name), text);
        return At(name);
    }

    /// <summary>Writes what a build of the service would give, and returns that image.</summary>
    internal TestImage Build(string project, string service, string version)
    {
        var image = new TestImage(
            At($"images/{project}-{service}-{version}"),
            """{"Cmd":["/bin/sh"]}""",
            [
                [$"version = {project} {version}"],
            ]
        );
        var archive = Write($"{project}/{project}-{service}.image.tar", "");
        File.Delete(archive);
        TarFile.CreateFromDirectory(image.Folder, archive, includeBaseDirectory: false);
        return image;
    }

    /// <summary>Makes a key with <c>crux operator add</c>, and returns the option that names it.</summary>
    internal async Task<string> AddOperatorAsync(string name, string role)
    {
        // That command writes to the current folder, which all tests share.
        var made = $"{name}.operator";
        File.Delete(made);
        await Root.RunAsync($"operator add {name} --role {role}");
        File.Move(made, At(made));
        return $"--operator-key {At(made)}";
    }

    /// <summary>Replaces a list by an edited one, past the defaults of an apply. That gives a list as an earlier release has applied it.</summary>
    internal async Task RewriteAsync(string list, Action<ListBody> edit)
    {
        var body = (await ReadIntentAsync()).Lists[list].Body.Clone();
        edit(body);
        body.Version = body.Confined.Count > 0 ? body.Version : ListFormat.Version;
        using var key = OperatorOrders.Read(Flock.KeyPath);
        using var node = await NodeConnection.OpenAsync(Flock[1].SocketPath, OperatorShell.Limit, Cancel);
        var flockId = (await node.Operator.GetStatusAsync(new(), node.Within(Cancel))).FlockId;
        var signed = SignedDocument.Sign(key.Signer, ListFormat.Kind, flockId, body.ToByteArray());
        var request = new ApplyRequest { Document = ByteString.CopyFrom(signed) };
        await new Placements.PlacementsClient(node.Invoker).ApplyAsync(request, cancellationToken: Cancel);
    }

    internal Task<InfoListing> ListAsync(string prefix) => Info.Store.ListAsync(prefix, Cancel);

    internal async Task<IntentSnapshot> ReadIntentAsync() => IntentSnapshot.Of(await ListAsync(IntentKeys.All));

    internal async Task<Scheduling.PlacementState> ReadStateAsync(Scheduling.StateRequest request)
    {
        using var call = Scheduler.GetState(request, cancellationToken: Cancel);
        var state = new Scheduling.PlacementState();
        await foreach (var part in call.ResponseStream.ReadAllAsync(Cancel))
            state.MergeFrom(part);
        return state;
    }

    /// <summary>By service, what decides whether its instances are replaced.</summary>
    internal async Task<Dictionary<string, string>> ReadDigestsAsync(string list)
    {
        var intent = await ReadIntentAsync();
        return intent.Bound(intent.Lists[list]).ToDictionary(it => it.Name, it => it.Digest);
    }

    /// <summary>The texts that a new instance would get.</summary>
    internal async Task<IReadOnlyDictionary<string, string>> ReadSecretsAsync(string service)
    {
        var manifest = new Document((await Info.GetAsync(ManifestKeys.Current + service, Cancel))!.Value).Manifest!;
        _manifests.RunsApplication = (_, _) => true;
        return await _manifests.ReadSecretsAsync(manifest, manifest.Secrets.Keys, Cancel);
    }

    /// <summary>The keys of lists, manifests and secrets that name a project, with their revisions.</summary>
    internal async Task<List<(string Key, long Revision)>> ReadKeysAsync(string project) =>
        [
            .. (await ListAsync(IntentKeys.All))
                .Entries.Where(it => it.Key.Contains($"/{project}", StringComparison.Ordinal))
                .Where(it => !it.Key.StartsWith(IntentKeys.Rollouts, StringComparison.Ordinal))
                .Where(it => !it.Key.StartsWith(IntentKeys.Jobs, StringComparison.Ordinal))
                .Select(it => (it.Key, it.Revision)),
        ];

    /// <summary>Runs a command that must be refused, and checks that it has left no trace in the project.</summary>
    internal async Task RefuseAsync(string project, string line, string part, int code = ExitCode.No)
    {
        var before = await ReadKeysAsync(project);
        await Root.RunAsync(line, part, code);
        Assert.Equal(before, await ReadKeysAsync(project));
    }
}
