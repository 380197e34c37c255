using System.Text.RegularExpressions;
using Crux.Linux;

namespace Crux.Launcher.Networks;

/// <summary>Keeps one launcher's table in the node's firewall, and puts it back if another program removes or changes it.</summary>
/// <remarks>Not thread-safe.</remarks>
internal sealed partial class NodeFirewall(string folder, int group, Action<string> log)
{
    /// <summary>Between two readings of the counters and the interfaces, unless the firewall changes.</summary>
    private const int LookMs = 5_000;

    private readonly Forwarding _forwarding = new(folder);
    private readonly DropWatch _drops = new();
    private NodeRules? _applied;
    private string? _listing;
    private bool _isDamaged;
    private uint _generation;
    private long _lookAtMs;

    /// <inheritdoc cref="Forwarding.IsInUse"/>
    public bool IsInUse => _forwarding.IsInUse;

    /// <summary>What another firewall does to private networks; null if nothing.</summary>
    public string? Warning { get; private set; }

    [GeneratedRegex(@"packets \d+ bytes \d+")]
    private static partial Regex Counts { get; }

    public void Load() => _forwarding.Load();

    /// <summary>Makes the table say this. It does nothing if it does.</summary>
    /// <param name="wanted">Without <see cref="NodeRules.Switched"/>.</param>
    /// <exception cref="IOException">The machine refuses.</exception>
    public void Apply(NodeRules wanted)
    {
        if (_applied is null || (Forwarding.IsWantedByOthers && _applied.Switched.Count > 0))
            _forwarding.Plan();
        var rules = wanted with { Switched = _forwarding.Switched };
        if (rules.Script() == _applied?.Script())
            return;
        var before = _applied?.Published ?? [];
        var closedBefore = _applied?.Closed ?? [];
        _applied = null;
        // Only a damaged table is deleted, because a packet can pass unjudged while its chains are made anew.
        if (_isDamaged || !Nft.TryApply(rules.Script()))
        {
            Nft.Apply(NodeRules.Removal(group) + rules.Script());
            _drops.Reset();
        }
        _isDamaged = false;
        _listing = Nft.List("table", "inet", NodeRules.TableOf(group));
        _forwarding.TurnOn();
        _applied = rules;
        var moved = before.Except(rules.Published).Concat(rules.Published.Except(before)).Select(it => it.Port);
        var changed = moved.Concat(closedBefore.Except(rules.Closed)).Concat(rules.Closed.Except(closedBefore));
        UdpFlows.Forget(changed.Where(port => port.IsUdp).Select(port => port.Outside).ToHashSet());
    }

    /// <summary>Looks for what other programs have changed. The next <see cref="Apply"/> repairs it.</summary>
    public void Inspect()
    {
        var generation = Nft.ReadGeneration();
        if (_applied is null || (generation == _generation && Libc.BootMs < _lookAtMs))
            return;
        _generation = generation;
        _lookAtMs = Libc.BootMs + LookMs;
        var listing = Nft.List("table", "inet", NodeRules.TableOf(group));
        if (listing is null || Counts.Replace(listing, "") != Counts.Replace(_listing ?? "", ""))
        {
            log(
                $"Another program has removed or changed the firewall table {NodeRules.TableOf(group)}. It is put back."
            );
            _applied = null;
            _isDamaged = true;
            return;
        }
        _drops.Observe(listing, Libc.BootMs);
        Warning = _drops.SeesDrops ? _drops.Warning(Nft.List("chains") ?? "") : null;
        _forwarding.Plan();
        if (_forwarding.Switched.SequenceEqual(_applied.Switched))
            _forwarding.TurnOn();
    }

    /// <summary>Undoes all changes.</summary>
    public void Remove()
    {
        // In this order, so that the machine never routes for others.
        _forwarding.TurnOff();
        Nft.Apply(NodeRules.Removal(group));
        UdpFlows.Forget(
            (_applied?.Published ?? []).Where(it => it.Port.IsUdp).Select(it => it.Port.Outside).ToHashSet()
        );
        _forwarding.Forget();
        _drops.Reset();
        _applied = null;
        Warning = null;
    }
}
