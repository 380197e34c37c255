using Crux.Backups;
using Crux.Backups.Rules;
using Crux.Operations.Lists;

namespace Crux.Operations.Flock;

/// <summary>Judges whether a flock is ready for data that matters. docs/guides/before-production.md has a section for each finding.</summary>
public static class ProductionChecklist
{
    public static List<FindingJson> Judge(ProductionFacts facts) =>
        [
            JudgeLosses(facts.Losses),
            JudgeBackups(facts.Backups),
            JudgeRestore(facts.Backups),
            JudgeAlerts(facts),
            JudgeAdmission(facts),
            JudgeRootKey(facts),
        ];

    private static FindingJson JudgeLosses(LossesJson losses)
    {
        const string Code = "production-machines";
        if (losses.Safe)
            return Met(Code, "Any one machine may die.");
        if (losses.Down is [var down, ..])
            return Open(Code, $"{down.Name} is down even now: {down.Reason}.", "Run 'crux status'.");
        var first = losses.Losses[0];
        return Open(
            Code,
            $"The loss of {first.Node} would take something down: {first.Down[0].Reason}.",
            "Run 'crux whatif any' for all such machines."
        );
    }

    private static FindingJson JudgeBackups(BackupState backups)
    {
        const string Code = "production-backups";
        if (backups.Target is null)
            return Open(Code, "Nothing is backed up.", "Run 'crux backup target set URL'.");
        if (backups.Troubles.FirstOrDefault() is { } trouble)
            return Open(Code, trouble.Text, trouble.Advice);
        if (backups.IsUnclaimed)
            return Open(Code, ClaimRules.Unclaimed, ClaimRules.Advice);
        if (backups.Unprotected.FirstOrDefault() is { } mount)
            return Open(
                Code,
                $"No snapshot holds {mount.Path}, to which {mount.Service} writes.",
                "Add 'snapshot' or 'snapshot never' to that mount."
            );
        return
            backups.Parts.FirstOrDefault(part => part.State is not (PartStates.Ok or PartStates.Unwanted)) is { } part
            ? Open(
                Code,
                $"The backup of {part.Subject} is {part.State}.",
                "Run 'crux backup now', and 'crux backup status'."
            )
            : Met(Code, "The flock and its volumes have current backups.");
    }

    private static FindingJson JudgeRestore(BackupState backups)
    {
        const string Code = "production-restore";
        if (backups.RestoredUnixMs > 0)
            return Met(Code, $"A snapshot was restored at {Words.At(backups.RestoredUnixMs)}.");
        // A flock without volumes has nothing that it could restore while it runs.
        if (backups.Target is not null && backups.Parts.All(part => part.Volumes.Count == 0))
            return backups.VerifiedUnixMs > 0
                ? Met(Code, $"The backups were read back at {Words.At(backups.VerifiedUnixMs)}.")
                : Open(Code, "The backups were never read back.", "Run 'crux backup verify'.");
        return Open(
            Code,
            "No snapshot was ever restored.",
            "Run 'crux volume restore VOLUME --as drill1.0', which stops nothing."
        );
    }

    private static FindingJson JudgeAlerts(ProductionFacts facts)
    {
        const string Code = "production-alerts";
        // A receiver with a filter would not hear of a lost machine.
        var general = facts.Receivers.Where(it => it is { Horde: null, Lists: [], Kinds: [] }).ToList();
        if (general.Find(it => it is { LastDelivered: not null, Failure: null, MutedUntil: null }) is { } working)
            return Met(Code, $"{working.Name} took a message at {working.LastDelivered}.");
        return general switch
        {
            [] => Open(Code, "No receiver gets all alerts.", "Run 'crux alert add NAME URL'."),
            [{ MutedUntil: { } until } muted, ..] => Open(
                Code,
                $"{muted.Name} is muted until {until}.",
                "See 'crux alert ls'."
            ),
            [var first, ..] => Open(
                Code,
                first.Failure is null
                    ? $"{first.Name} has never taken a message."
                    : $"{first.Name} takes no messages now.",
                $"Run 'crux alert test {first.Name}'."
            ),
        };
    }

    private static FindingJson JudgeAdmission(ProductionFacts facts) =>
        facts.NeedsApproval
            ? Met("production-admission", "A new machine needs your approval.")
            : Open(
                "production-admission",
                "Whoever has the flock file can join.",
                $"Run 'crux node admission approve --expect {facts.Losses.Nodes}'."
            );

    private static FindingJson JudgeRootKey(ProductionFacts facts)
    {
        const string Code = "production-root-key";
        if (!facts.IsOnNode)
            return new(
                Code,
                Trouble: false,
                "From here, the nodes can't be searched for the root key.",
                "Run this as root on the machine of 'fulcrum init' too."
            );
        return facts.RootKeyPath is { } path
            ? Open(Code, $"The root key is on this node, in {path}.", "Move it to your own machine, and keep a copy.")
            : Met(Code, "The root key is not in its usual place on this node.");
    }

    private static FindingJson Met(string code, string what) => new(code, Trouble: false, what, "");

    private static FindingJson Open(string code, string what, string remedy) => new(code, Trouble: true, what, remedy);
}
