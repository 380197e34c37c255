using Crux.Contracts.Instances;
using Crux.Intent;

namespace Crux.Monitoring.Events;

/// <summary>Turns changes into events that name their cause.</summary>
internal static class EventTexts
{
    public static bool IsSeenByAll(FlockEvent happened) => happened.Kind is "member" or "leader" or "steward";

    public static bool Matches(Question question, FlockEvent happened) =>
        happened.UnixMs >= question.SinceUnixMs
        && (question.UntilUnixMs == 0 || happened.UnixMs <= question.UntilUnixMs)
        && (happened.Trouble || !question.OnlyTrouble)
        && (question.Text.Length == 0 || Mentions(happened, question.Text))
        && (
            question.Service.Length == 0
            || question.Service == happened.Service
            || ServiceNames.ApiOf(question.Service) == happened.Service
        );

    /// <summary>Null if nothing of note has changed.</summary>
    public static FlockEvent? OfInstance(InstanceStatus? before, InstanceStatus now, string node)
    {
        if (before?.Phase == now.Phase && (before.Restarts == now.Restarts || now.Phase == InstancePhase.Stopped))
            return null;
        // A short back-off may pass unseen.
        var missedExit = before is { Phase: not InstancePhase.Backoff } && now.Restarts > before.Restarts;
        var (what, isTrouble) = now.Phase switch
        {
            InstancePhase.Starting or InstancePhase.Serving when missedExit => (
                $"ended and was restarted: {now.LastExit}",
                true
            ),
            InstancePhase.Starting => (now.Restarts > 0 ? null : $"is starting {now.Instance}", false),
            InstancePhase.Serving => ($"is serving {now.Instance}", false),
            InstancePhase.Unhealthy => ($"is unhealthy: {now.Reason}", true),
            InstancePhase.Backoff => ($"ended and will be restarted: {now.LastExit}", true),
            InstancePhase.Failed => ($"failed: {now.LastExit}", true),
            InstancePhase.Exited => ("finished", false),
            InstancePhase.NoLease => ($"is not running: {now.Reason}", before is not null),
            InstancePhase.Stopped => ($"stopped {now.Instance}, which is no longer assigned to this node", false),
            _ => (null, false),
        };
        var service = ServiceNames.ApiOf(now.Instance);
        return what is null
            ? null
            : new()
            {
                Kind = "instance",
                Service = service,
                Trouble = isTrouble,
                Text = $"{service}.{now.Index} on {node} {what.TrimEnd('.')}.",
            };
    }

    /// <summary>One event when the kernel begins to act against an instance, and none while it goes on.</summary>
    public static IEnumerable<FlockEvent> OfKernel(InstanceStatus? before, InstanceStatus now, string node) =>
        from action in now.KernelActions
        where action.Recent && before?.KernelActions.Contains(action) != true
        let service = ServiceNames.ApiOf(now.Instance)
        select new FlockEvent
        {
            Kind = "instance",
            Service = service,
            Trouble = true,
            Text = $"{service}.{now.Index} on {node} {KernelText.Phrase(action.Kind)}.",
        };

    public static IEnumerable<FlockEvent> OfRollout(string service, RolloutSummary rollout)
    {
        var cause = rollout.Cause switch
        {
            "apply" => "its list was applied",
            "update" => "an operator ran 'crux update'",
            "follow" => "a newer version was published",
            "manifest" => "its manifest changed",
            var other => other,
        };
        var name =
            $"Rollout {rollout.Number} of {service} ({(rollout.From.Length == 0 || rollout.From == rollout.To ? "" : $"{rollout.From} to ")}{rollout.To})";
        yield return new()
        {
            UnixMs = rollout.StartedUnixMs,
            Kind = "rollout",
            Service = service,
            Text = $"{name} began: {cause}.",
        };
        var end = rollout.Phase switch
        {
            RolloutPhase.Done => "is done",
            RolloutPhase.Superseded => "was superseded by a newer change",
            _ => $"was reverted: {rollout.Reason.TrimEnd('.')}",
        };
        if (rollout.EndedUnixMs != 0)
            yield return new()
            {
                UnixMs = rollout.EndedUnixMs,
                Kind = "rollout",
                Service = service,
                Trouble = rollout.Phase == RolloutPhase.Reverted,
                Text = $"{name} {end}.",
            };
    }

    private static bool Mentions(FlockEvent happened, string text) =>
        new[] { happened.Text, happened.Kind, happened.Node, happened.Service }.Any(field =>
            field.Contains(text, StringComparison.OrdinalIgnoreCase)
        );
}
