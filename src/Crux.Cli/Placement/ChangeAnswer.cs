using Crux.Cli.Running;
using Crux.Cli.Text;
using Crux.Operations;
using Crux.Operations.Services;
using Crux.Scheduling;

namespace Crux.Cli.Placement;

/// <summary>The answer of each command that changes intent and can wait.</summary>
internal static class ChangeAnswer
{
    public static Binding<TRequest> AnswersChange<TRequest>(
        this Binding<TRequest> binding,
        Func<Session, TRequest, CancellationToken, Task<Outcome<ChangeResult>>> operation,
        Func<TRequest, bool>? when = null
    ) => binding.Answers(operation, ChangeJson.Of, (terminal, _, change) => Write(terminal, change), when);

    // The operation has reported the change itself, before it began to wait.
    private static void Write(Terminal terminal, ChangeResult change)
    {
        if (change.Waited is not var (state, verdict, rollouts, _))
            return;
        var failedFirst = rollouts.OrderBy(it => it.Service.Rollout.Summary.Reason.Length == 0);
        foreach (var (service, output) in failedFirst.Take(Waiting.MaxServicesShown))
            RolloutTables.Write(terminal, service, output);
        if (rollouts.Count > Waiting.MaxServicesShown)
            terminal.Out.WriteLine(
                $"'crux update status' shows the other {rollouts.Count - Waiting.MaxServicesShown} updates."
            );
        if (verdict.ShowsInstances)
            WriteInstances(terminal, state);
        if (verdict.Crashed is { } crashed)
            PlacementTables.WriteLastExit(terminal.Error, crashed);
        if (change.Waited.FailedJob is { LastOutput.Length: > 0 } job)
        {
            terminal.Error.WriteLine($"The last output of {job.Name}:");
            foreach (var line in job.LastOutput.Split('\n', StringSplitOptions.RemoveEmptyEntries))
                terminal.Error.WriteLine($"  | {Words.Printable(line)}");
        }
        if (verdict.IsDone)
            terminal.Out.WriteLine($"Done: {verdict.Progress}.");
    }

    private static void WriteInstances(Terminal terminal, PlacementState state)
    {
        if (SummaryText.IsAbridged(state))
        {
            SummaryTables.Write(terminal, state);
            terminal.Out.WriteLine("'crux ps NAME' lists the instances of a service.");
        }
        else if (state.Instances.Count > 0)
        {
            PlacementTables.WriteInstances(terminal, state.Instances);
        }
    }
}
