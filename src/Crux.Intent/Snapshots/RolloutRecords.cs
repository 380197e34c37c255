namespace Crux.Intent.Snapshots;

/// <summary>What follows from a <see cref="RolloutRecord"/>, and the changes that an operator can make to one.</summary>
public static class RolloutRecords
{
    /// <summary>The reason of a revert that no failure has caused.</summary>
    public const string OperatorsReason = "an operator asked for it";

    /// <summary>Earlier reverts are forgotten.</summary>
    private const int MaxReverted = 8;

    extension(RolloutRecord record)
    {
        public bool IsUnderWay => record.Current.Phase is RolloutPhase.Rolling or RolloutPhase.Reverting;

        public bool IsBackwards => record.Current.Phase is RolloutPhase.Reverting or RolloutPhase.Reverted;

        /// <summary>Whether callers are being moved between versions, which a service's first start does not do.</summary>
        public bool MovesCallers => record.IsUnderWay && record.Current.From.Length > 0;

        /// <summary>Whether new instances go on trial wave by wave, and a failure reverts.</summary>
        public bool IsGuarded => record is { Current.Phase: RolloutPhase.Rolling, Previous: not null };

        /// <summary>Whether it has failed and is not reverted, because the new image has written to its storage.</summary>
        public bool IsHalted => record is { IsGuarded: true, Paused: true, Current.Reason.Length: > 0 };

        /// <summary>Whether the target reads other manifest values or secrets than the way back.</summary>
        public bool ChangesManifests =>
            record is { Target: { } target, Previous: { } previous } && HasOtherManifests(previous, target);

        /// <summary>Stands for the rollout, its wave and its phase, as in "7.2.paused".</summary>
        public string StateId =>
            $"{record.Current.Number}.{record.Wave + 1}.{(record.Paused ? "paused" : record.Current.Phase.ToString().ToLowerInvariant())}";

        /// <summary>What should run.</summary>
        public Release? Effective => record.IsBackwards ? record.Previous : record.Target;

        /// <summary>The hashes of the documents that it needs.</summary>
        public IEnumerable<string> Documents =>
            new[] { record.Target, record.Previous }
                .SelectMany(it => new[] { it, it?.Placement })
                .OfType<Release>()
                .SelectMany(it => new[] { it.List, it.Artifact, it.Manifest, it.Networks }.Concat(it.Shared))
                .Where(hash => hash.Length > 0);

        /// <summary>The builds that were reverted. A record of release 0.2.0 knows only of its present rollout.</summary>
        public IEnumerable<string> RevertedBuilds =>
            record.IsBackwards && record.Current.From != record.Current.To
                ? record.Reverted.Prepend(record.Current.To).Distinct()
                : record.Reverted;

        public RevertRecord Reverts =>
            new()
            {
                Version = StoredRollout.Version,
                Reverted = { record.RevertedBuilds },
                Kept = record.IsBackwards ? record.Current.From : record.Current.To,
            };

        /// <summary>Why it runs with an earlier manifest than the newest: "reverted" or "refused". Null if it does not.</summary>
        public string? OldManifestCause =>
            record is { Requested: { } newest, Effective: { } running } && HasOtherManifests(running, newest)
                ? record.Refusal.Length > 0
                    ? "refused"
                    : "reverted"
                : null;

        /// <summary>Call it before <see cref="RolloutRecord.Current"/> is replaced by a rollout to <paramref name="next"/>.</summary>
        public void CarryRevertedOver(string next)
        {
            var kept = record.RevertedBuilds.Where(instance => instance != next).Take(MaxReverted).ToList();
            record.Reverted.Clear();
            record.Reverted.AddRange(kept);
        }

        public void Revert(RolloutFailure failure)
        {
            (record.Overruled, record.Paused, record.Refusal) = (true, false, "");
            (record.Current.Phase, record.Current.EndedUnixMs) = (RolloutPhase.Reverting, 0);
            (record.Current.Reason, record.Current.FailedId, record.Current.FailedNode) = (
                failure.Reason,
                failure.Id,
                failure.Node
            );
        }

        /// <summary>Keeps the new version where it runs, and gives it no further instance. It also ends a revert that has begun.</summary>
        public void Halt(RolloutFailure failure)
        {
            // What the revert has taken back already stays so.
            if (record.IsBackwards)
                record.Wave = 0;
            record.Overruled = false;
            record.Paused = true;
            record.Current.Phase = RolloutPhase.Rolling;
            record.Current.Reason = failure.Reason;
            record.Current.FailedId = failure.Id;
            record.Current.FailedNode = failure.Node;
        }

        /// <summary>Lets the older image start on whatever the new one has left.</summary>
        public void ForgetWriters()
        {
            record.Writers.Clear();
            record.WritersReplace = "";
        }

        /// <summary>Carries out a <see cref="ControlRequest"/>, or returns why it can't be.</summary>
        public string? Control(ControlRequest request)
        {
            if (FindChange(record, request) is { } change)
                return $"{change} since you looked, so nothing was changed. See 'crux update status {request.Service}'.";
            switch (request.Action)
            {
                case "revert" when record.Previous is null:
                    return $"{request.Service} has no earlier version to go back to. Name one with 'crux update {request.Service} --to VERSION'.";
                // Until it is done, the earlier secrets are in use anyway.
                case "revert"
                    when record is { Current.Phase: RolloutPhase.Done, ReplacedSecrets.Count: > 0 }
                        && !request.OldSecrets:
                    return $"Nothing was changed. {request.Service} would get its earlier {string.Join(", ", record.ReplacedSecrets)} back, "
                        + $"which may have been replaced because of a leak. If that is meant, add {Objection.OldSecrets}.";
                case "revert":
                    if (request.OlderImage)
                        record.ForgetWriters();
                    if (!record.IsBackwards)
                        record.Revert(new RolloutFailure(OperatorsReason));
                    return null;
                case "pause" or "resume" or "promote" when record.IsGuarded:
                    if (request.Action != "pause")
                        ForgetFailure(record.Current);
                    (record.Paused, record.Wave) = (
                        request.Action == "pause",
                        record.Wave + (request.Action == "promote" ? 1 : 0)
                    );
                    return null;
                default:
                    return $"{request.Service} has no update to {request.Action}. See 'crux update status {request.Service}'.";
            }
        }
    }

    private static void ForgetFailure(RolloutSummary rollout)
    {
        rollout.Reason = "";
        rollout.FailedId = "";
        rollout.FailedNode = "";
    }

    // Only a promotion concerns one wave. A pause or a revert must not fail because the rollout has moved on.
    private static string? FindChange(RolloutRecord record, ControlRequest request)
    {
        if (request.IfState.Length == 0 || request.IfState == record.StateId)
            return null;
        if (!request.IfState.StartsWith($"{record.Current.Number}.", StringComparison.Ordinal))
            return $"Another update of {request.Service}, to {record.Current.To}, has begun";
        if (request.Action != "promote" || !record.IsGuarded)
            return null;
        return request.IfState.StartsWith($"{record.Current.Number}.{record.Wave + 1}.", StringComparison.Ordinal)
            ? $"The update of {request.Service} has been {(record.Paused ? "paused" : "resumed")}"
            : $"The update of {request.Service} has gone on to wave {record.Wave + 1}";
    }

    private static bool HasOtherManifests(Release running, Release newest) =>
        (running.Manifest != newest.Manifest && running.Manifest.Length > 0 && newest.Manifest.Length > 0)
        || (running.Shared.Except(newest.Shared).Any() && newest.Shared.Except(running.Shared).Any());
}
