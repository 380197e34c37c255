using Crux.Gateway;
using Crux.Linux;

namespace Crux.Ingress.Addresses;

/// <summary>Keeps a driver running for each shared address of the gateway's table.</summary>
/// <remarks>Thread-safe.</remarks>
internal sealed class AddressSet(NodeLink node, HttpSide side, string launcherFolder)
{
    /// <summary>A report that has not changed is repeated after this time.</summary>
    private const int ReportMs = 1_000;

    /// <summary>The time of the last request is no more exact than this, so that most requests write nothing.</summary>
    private const int RequestGrainMs = 100;

    private readonly Lock _gate = new();
    private readonly Dictionary<string, AddressDriver> _drivers = [];
    private List<AddressReport> _reported = [];
    private long _reportedMs,
        _requestMs;
    private volatile bool _isDraining,
        _isInUse;
    private volatile AddressRecord? _record;
    private bool _isRetired;

    /// <param name="table">Null if the node no longer serves routes.</param>
    public void Take(IngressTable? table)
    {
        // All ingress nodes have the authority's key, and no other node has.
        var secret = table?.Authority?.PrivateKey;
        IEnumerable<string> wanted = secret is null ? [] : table!.Settings.Addresses;
        lock (_gate)
        {
            if (_isRetired || !NodeId.TryParse(node.Facts.State.Node, out var self))
                return;
            _isDraining = table?.Draining is true;
            _record = table?.Addresses;
            foreach (var (address, driver) in _drivers.ToList())
            {
                var isWanted = wanted.Contains(address);
                if (isWanted && driver.Secret == secret)
                    continue;
                driver.Stop(release: !isWanted);
                _drivers.Remove(address);
            }
            foreach (var address in wanted.Except(_drivers.Keys).ToList())
            {
                _drivers[address] = new(launcherFolder, self, address, secret!, Look, () => _record);
                _drivers[address].Start();
            }
            _isInUse = _drivers.Count > 0;
        }
    }

    /// <summary>Leaves the addresses to the gateway that replaces this one.</summary>
    public void Retire()
    {
        lock (_gate)
        {
            _isRetired = true;
            foreach (var driver in _drivers.Values)
                driver.Stop(release: false);
            _drivers.Clear();
        }
    }

    public void NoteRequest()
    {
        if (_isInUse && Libc.BootMs is var now && now - Volatile.Read(ref _requestMs) >= RequestGrainMs)
            Volatile.Write(ref _requestMs, now);
    }

    /// <summary>Empty if the daemon has just been told the same.</summary>
    public List<AddressReport> TakeReports()
    {
        lock (_gate)
        {
            List<AddressReport> reports = [.. _drivers.Values.Select(driver => driver.Report).OfType<AddressReport>()];
            if (reports.SequenceEqual(_reported) && Libc.BootMs - _reportedMs < ReportMs)
                return [];
            _reportedMs = Libc.BootMs;
            return _reported = reports;
        }
    }

    private static Instant? InstantOf(long bootMs) => bootMs == 0 ? null : AddressDriver.At(bootMs);

    private AddressFitness Look() =>
        new(!side.LacksPort, _isDraining, InstantOf(node.LeaderSeenMs), InstantOf(Volatile.Read(ref _requestMs)));
}
