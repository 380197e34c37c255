using Crux.Machines.Trust;
using Crux.Services.Trust;

namespace Crux.Services.Reeve;

/// <summary>Has this node's processes take new keys when an operator takes theirs back: the new ones are signed with the knowledge of it, and count.</summary>
/// <remarks>
/// After a restart it turns once more the keys of whoever is still named: whether they were turned before the node stopped is not
/// written down, and a turn too many costs a signature.
/// </remarks>
public sealed class BannedKeys(RuleBoard rules, IGroupView view, KeyGenerations generations)
{
    private HashSet<KeyBan> _obeyed = [];

    /// <summary>Follows the rules until stopped.</summary>
    public async Task RunAsync(CancellationToken stopping)
    {
        try
        {
            await foreach (var inForce in rules.WatchAsync(stopping))
                Obey(inForce);
        }
        catch (OperationCanceledException)
        {
            // The node stops.
        }
    }

    private void Obey(RulesInForce inForce)
    {
        // Each that is new, whatever its revision: those go back where other rules have won, or another flock.
        var before = _obeyed;
        _obeyed = [.. inForce.Set.Bans.Where(ban => ban.Node == view.Current.Self)];
        // A ban for one endpoint voids no key for another: those count on, and their streams are not ended by their successors.
        foreach (var bans in _obeyed.Except(before).GroupBy(ban => ban.Service))
            generations.Owe(bans.Key, atOnce: bans.Any(ban => ban.To.Length == 0));
    }
}
