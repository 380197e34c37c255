using Crux.Cli.Tests.Manifests;
using Crux.Daemon;
using Crux.Monitoring.Logging;
using Crux.Node.Tests.Systems;
using Crux.Services.Operator;

namespace Crux.Cli.Tests.Hordes;

/// <summary>One in-process node with all systems, shared by the tests of a class. Their lists match no node, so no process starts.</summary>
public sealed class HordeFlock : IAsyncLifetime
{
    private readonly LogLevelOverrides _levels = new(TimeProvider.System);

    public HordeFlock() =>
        Flock = new([
            .. BuiltInSystems.List,
            BuiltInSystems.Monitor(_levels, new RecentLog(), _ => null),
            new("spy", _ => Spy),
        ]);

    internal Api.CallSpy Spy { get; } = new();

    internal SystemsFlock Flock { get; }

    internal OperatorShell Root => field ??= new(Flock);

    internal string Host => Flock[1].View.Current.Members[0].Address.ToString();

    public async ValueTask InitializeAsync()
    {
        await Flock.StartAsync(1);
        await Flock.SealAsync();
        await Root.RunAsync("lists");
    }

    public async ValueTask DisposeAsync()
    {
        await Flock.DisposeAsync();
        _levels.Dispose();
    }

    internal string At(string name) => Path.Combine(Flock.Folder, name);

    internal string Write(string name, string text)
    {
        File.WriteAllText(At(name), text);
        return At(name);
    }

    /// <summary>Gives a new key a role, and returns the options with which crux uses it from a distance.</summary>
    internal async Task<string> GrantAsync(string name, string role, string by)
    {
        await Root.RunAsync($"operator key {name} --out {Flock.Folder}");
        await Root.RunAsync($"horde operator add {name} --role {role} --key {At(name)}.operator.pub {by}");
        return $"--host {Host} --node-id {Flock[1].Id} --operator-key {At(name)}.operator";
    }
}
