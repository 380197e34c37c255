using Crux.Hollow.Site;
using Crux.Node;
using Crux.Node.Security;
using Microsoft.Extensions.Logging;

namespace Crux.Hollow.Nodes;

/// <summary>Switches one process's hollow nodes on and off as the site's files say, and publishes their tally.</summary>
internal sealed class HollowProcess
{
    private static readonly TimeSpan PollPeriod = TimeSpan.FromMilliseconds(400),
        PollPeriodInHugeSite = TimeSpan.FromSeconds(2);

    private readonly SiteFiles _files;
    private readonly int _process;
    private readonly HollowMachine?[] _machines;

    public HollowProcess(CruxNodeOptions options, SiteFiles files, int process, ILoggerFactory loggers)
    {
        _files = files;
        _process = process;
        Keys = new SiteKeys(files);
        Network = new HandshakeLimit(Keys.Layout.Nodes);
        Options = options;
        Loggers = loggers;
        OperatorKey = FlockFile.Read(options.FlockFile).OperatorPublicKey;
        _machines =
        [
            .. Keys.Layout.All.Select(node =>
                Keys.Layout.ProcessOf(node) == process ? new HollowMachine(node, this) : null
            ),
        ];
    }

    public SiteKeys Keys { get; }

    public CruxNodeOptions Options { get; }

    public ILoggerFactory Loggers { get; }

    public ReadOnlyMemory<byte> OperatorKey { get; }

    public HandshakeLimit Network { get; }

    public WorkLimit Work { get; } = new();

    public string States => _files.States;

    /// <summary>Null if the node is in another process, or is switched off.</summary>
    public HollowNode? Find(System.Net.IPAddress address) =>
        _machines.ElementAtOrDefault(SiteLayout.NumberOf(address)) is { Node: { } node }
        && node.Address.Equals(address.MapToIPv4())
            ? node
            : null;

    /// <summary>Runs until the process is killed, or a node breaks.</summary>
    public async Task RunAsync()
    {
        await using var port = await HollowPort.StartAsync(this);
        var machines = _machines.OfType<HollowMachine>().ToList();
        var tally = _files.TallyOf(_process);
        using var timer = new PeriodicTimer(
            Keys.Layout.Nodes < SiteLayout.HugeSite ? PollPeriod : PollPeriodInHugeSite
        );
        while (await timer.WaitForNextTickAsync())
        {
            var power = _files.Power.Read();
            var flock = _files.Flock.Read();
            foreach (var machine in machines)
                machine.Follow(power?[machine.Number] ?? 0, flock);
            tally.Write(machines.Aggregate(new Tally(), (sum, machine) => sum.Plus(machine.Tally)));
        }
    }
}
