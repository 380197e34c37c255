namespace Crux.Monitoring.Alerts.Rules;

/// <summary>Keeps the voters' ledgers alike without the store. When in doubt, a message is sent twice. It does no IO.</summary>
public static class Ledgers
{
    /// <summary>A voter's side: what it keeps when the sender shares its ledger, and what it sends back, if anything.</summary>
    public static (AlertLedger Kept, AlertLedger? Returned) Receive(AlertLedger own, AlertLedger shared)
    {
        // What was sent from a part of the flock without a leader must reach the leader, which will tell of its end.
        if (own.WithoutLeader && !shared.WithoutLeader)
            return (shared, own);
        return own.Revision > shared.Revision ? (own, own) : (shared, null);
    }

    /// <summary>The sender's side: its ledger after a voter has sent back another.</summary>
    public static AlertLedger Merge(AlertLedger own, AlertLedger returned)
    {
        if (!own.WithoutLeader && !returned.WithoutLeader)
            return returned.Revision > own.Revision ? returned : own;
        var (merged, other) = returned.WithoutLeader ? (own.Clone(), returned) : (returned.Clone(), own);
        var wasCutOff = !merged.WithoutLeader && HasWatchedMeanwhile(merged, other);
        foreach (var (key, alert) in other.Alerts)
        {
            // To a node that is cut off, all others seem lost. Only what it has told must be taken back.
            if (wasCutOff && other.Receivers.Values.All(it => it.Told.GetValueOrDefault(key) == Told.Nothing))
                continue;
            var known = merged.Alerts.GetValueOrDefault(key);
            if (known is { EndedUnixMs: > 0 } && alert.RaisedUnixMs <= known.EndedUnixMs)
                continue;
            var isNew = known is not { EndedUnixMs: 0 };
            if (isNew)
                merged.Alerts[key] = alert;
            foreach (var (reference, theirs) in other.Receivers)
            {
                var log = merged.Receivers[reference] = merged.Receivers.GetValueOrDefault(reference) ?? new();
                var told = theirs.Told.GetValueOrDefault(key);
                if (isNew || (told != Told.Ended && told > log.Told.GetValueOrDefault(key)))
                    log.Told[key] = told;
            }
        }
        merged.Revision = Math.Max(own.Revision, returned.Revision) + 1;
        merged.WithoutLeader = own.WithoutLeader;
        return merged;
    }

    // The ledger of a leader that was dead has nothing that the other lacks.
    private static bool HasWatchedMeanwhile(AlertLedger led, AlertLedger other) =>
        led.Alerts.Any(it => it.Value.RaisedUnixMs > (other.Alerts.GetValueOrDefault(it.Key)?.RaisedUnixMs ?? 0));
}
