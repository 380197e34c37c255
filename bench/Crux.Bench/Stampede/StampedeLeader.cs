using System.Security.Cryptography;
using Crux.Listening;
using Crux.Machines.Registry;
using Crux.Node;
using Crux.Node.Security;
using Crux.Services;
using Crux.Services.Operator;
using Crux.Services.Steward;
using Crux.Services.Tests;
using Microsoft.Extensions.Logging.Abstractions;

namespace Crux.Bench.Stampede;

/// <summary>A process with a node's port and its steward. It reads the members' ids from one line, answers with its own, and ends with its input.</summary>
internal static class StampedeLeader
{
    public const string Verb = "stampede-leader";

    private const int Jobs = 32;

    public static async Task<int> RunAsync(bool isBusy)
    {
        using var identity = new NodeIdentity(ECDsa.Create(ECCurve.NamedCurves.nistP256));
        var ids = (Console.ReadLine() ?? "").Split(' ').Select(RegistrySockets.IdOf).Prepend(identity.Id);
        var view = new StaticView(identity.Id, MemberOf(identity.Id, 0));
        using var names = new LateNames(view, ids.Select(MemberOf));
        view.Change(it => LedBy(identity.Id, it));
        var (address, operators, logs) = (MemberOf(identity.Id, 0).Address, new OperatorBoard(default), NullLoggerFactory.Instance);
        await using var steward = new StewardDriver(view, reeve: null, healthminder: null, new StewardOptions(), MonotonicClock.System, logs);
        await using var host = new PeerHost(
            address, PeerHost.Take(address), NodePlaces.Within(FileLimit.Read()).Peers, new PeerTls(identity, view, operators), new HandshakeGuard(TimeProvider.System),
            new PeerDoor(view, names.SeekAsync), new PeerConnections(view), new OperatorConnections(operators, logs), logs,
            services => services.AddCruxPeerServices(view, steward), routes => routes.MapCruxPeerServices());
        steward.Start();
        await host.StartAsync(CancellationToken.None);
        Console.WriteLine(identity.Id);
        for (var job = 0; isBusy && job < Jobs; job++)
            _ = WorkAsync();
        // Not on the pool, whose threads are what is measured.
        await Task.Factory.StartNew(Console.In.ReadToEnd, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
        return 0;
    }

    /// <summary>The member of a number, with a loopback address of its own. The leader has 0.</summary>
    public static Member MemberOf(NodeId id, int number) => new() { Id = id, Name = id.Brief, Address = NetAddress.V4(0x7F50_0001 + (uint)number, 23123), Incarnation = 1 };

    public static GroupSnapshot LedBy(NodeId leader, GroupSnapshot view) => view with { Leader = leader, Grade = LeaderGrade.Fenced, Token = new GroupToken(1, 1, 0) };

    // A little at a time, until the process ends.
    private static async Task WorkAsync()
    {
        var bytes = new byte[32 * 1024];
        while (true)
        {
            await Task.Yield();
            SHA512.HashData(bytes);
        }
    }
}
