using Crux.Contracts.Instances;

namespace Crux.Picket.Discovery;

/// <summary>Decides when an instance's files get new addresses. It does no IO.</summary>
internal sealed class RenderTimes(Instant began)
{
    /// <summary>How long a starting process may take to handle signals, and a starting daemon to register its instances again.</summary>
    public static readonly TimeSpan StartTime = TimeSpan.FromSeconds(5);

    /// <summary>How long addresses must stay the same before they cause a replacement. A restart of another node's daemon takes less.</summary>
    public static readonly TimeSpan SettleTime = TimeSpan.FromSeconds(10);

    private readonly Dictionary<string, (string Addresses, Instant Since, bool IsSent)> _seen = [];

    /// <param name="addresses">Any text that changes whenever they do.</param>
    public bool IsDue(InstanceSpec spec, string addresses, Instant now)
    {
        if (!_seen.TryGetValue(spec.Id, out var seen) || seen.Addresses != addresses)
            _seen[spec.Id] = seen = (addresses, now, false);
        return !seen.IsSent && now >= began + StartTime && (spec.HasChangeSignal || now >= seen.Since + SettleTime);
    }

    public void Sent(string id) => _seen[id] = _seen[id] with { IsSent = true };

    public void KeepOnly(IEnumerable<string> ids) => _seen.Keys.Except(ids).ToList().ForEach(id => _seen.Remove(id));
}
