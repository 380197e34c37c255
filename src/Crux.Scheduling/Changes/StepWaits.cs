using Crux.Intent.Lists;
using Crux.Intent.Snapshots;
using Crux.Khan.Model;
using Crux.Khan.Planning;
using Crux.Scheduling.Holds;
using Crux.Scheduling.Jobs;

namespace Crux.Scheduling.Changes;

/// <summary>Says which steps of a plan will wait for something that its command does not bring about.</summary>
/// <param name="present">Without the change, and with the hold.</param>
/// <param name="after">The versions with the change.</param>
internal sealed class StepWaits(
    Situation present,
    IReadOnlyDictionary<string, ListedService> after,
    PreviewRequest request
)
{
    /// <summary>Sets <see cref="PlanStep.After"/> in the steps of one service, which are in the order of their indexes.</summary>
    public void AddTo(List<PlanStep> steps, string name, ServicePlan? plan)
    {
        if (steps.Count == 0)
            return;
        var service = after.GetValueOrDefault(name);
        var hasInstances = present.Book.InstancesOf(name).Count > 0;
        var isUp = present.Book.InstancesOf(name).Any(instance => instance.IsUp);
        var signature = service is not null && IsUnsigned(service) ? "an operator has signed its list again" : null;
        var dependency = service is not null && IsChanging(service) ? FindDependency(service) : null;
        var (free, promotion) = service is null || plan is null ? (0, null) : FindPromotion(service, plan);
        foreach (var step in steps)
        {
            var isStop = step.Action == "stop";
            // The way back fills a new index at once.
            var isOfRollout = !isStop && (step.Action != "start" || !hasInstances || service!.IsJob);
            var waitsForWave = step.Action is "replace" or "move" && free-- <= 0;
            step.After = (IsHeld(step, service, isUp) ? "the hold" : null)
                ?? (isStop ? null : signature)
                ?? (isOfRollout ? dependency : null)
                ?? (waitsForWave ? promotion : null)
                ?? "";
        }
    }

    private static int FindCanary(UpdatePolicy policy, int fromWave) =>
        policy
            .Steps.Index()
            .Skip(fromWave)
            .Where(it => it.Item.NeedsPromotion)
            .Select(it => it.Index)
            .FirstOrDefault(-1);

    private ServiceVersions? VersionsOf(ListedService service) =>
        present.Catalog.Services.GetValueOrDefault(service.Name);

    private bool IsNewVersion(ListedService service) => VersionsOf(service)?.Effective?.Digest != service.Digest;

    // What is lost or drained is replaced at once, whatever it comes after.
    private bool IsChanging(ListedService service) =>
        service.IsJob
            ? service.Statement.Schedule is null
            : IsNewVersion(service) || (request.Release && VersionsOf(service)?.Record is { IsUnderWay: true });

    // The list of a preview gets a new signature.
    private bool IsUnsigned(ListedService service) =>
        request.List is null && ListSigners.IsLacking(service.Name, present.Catalog);

    private bool IsHeld(PlanStep step, ListedService? service, bool isUp)
    {
        var restraint = present.Restraint;
        if (request.Release || restraint is Restraint.None or Restraint.Starting)
            return false;
        if (step.Action == "stop")
            return restraint == Restraint.StoreInDoubt;
        if (service!.IsJob)
            return !JobCalendar.MayBegin(service, restraint);
        return isUp || (restraint == Restraint.StoreInDoubt && step.Action != "start");
    }

    // The nearest one whose rollout needs an operator, or else one that has begun before this command.
    private string? FindDependency(ListedService service)
    {
        HashSet<string> seen = [service.Name];
        var open = new Queue<Prerequisite>(service.Statement.After);
        var underWay = default(string);
        while (open.TryDequeue(out var next))
        {
            if (!seen.Add(next.Service) || after.GetValueOrDefault(next.Service) is not { } other)
                continue;
            foreach (var further in other.Statement.After)
                open.Enqueue(further);
            // A sidecar is replaced with its main instance.
            if (other.Name == service.Statement.Program.Beside)
                continue;
            if (FindStop(other) is var (_, command))
                return command;
            if (!IsNewVersion(other) && VersionsOf(other)?.Record is { MovesCallers: true })
                underWay ??= $"the update of {other.Name}";
        }
        return underWay;
    }

    // How many instances are replaced before an operator must go on, and with which command.
    private (int Free, string? Command) FindPromotion(ListedService service, ServicePlan plan)
    {
        if (!IsChanging(service) || FindStop(service) is not var (waves, command))
            return (0, null);
        var replaced = present.Book.InstancesOf(service.Name).Count(it => it.Assignment.Digest == service.Digest);
        return (service.Statement.Program.Update.UpdatedAfter(waves, plan.Slots.Count) - replaced, command);
    }

    // After how many waves the rollout of a version waits for an operator; null if it does not.
    private (int Waves, string Command)? FindStop(ListedService service)
    {
        var versions = VersionsOf(service);
        var record = versions?.Record;
        var isNew = IsNewVersion(service);
        var isReturn = record is { IsGuarded: true } && versions!.Previous?.Digest == service.Digest;
        var isGuarded = isNew ? record is not null && !isReturn : record is { IsGuarded: true };
        if (service.IsJob || !isGuarded)
            return null;
        if (!isNew && record!.Paused)
            return (record.Wave, $"'crux update resume {service.Name}'");
        var canary = FindCanary(service.Statement.Program.Update, isNew ? 0 : record!.Wave);
        return canary < 0 ? null : (canary + 1, $"'crux update promote {service.Name}'");
    }
}
