using Crux.Node.Security;
using Crux.Operations.Alerts;
using Crux.Operations.Info;
using Crux.Operations.Lists;
using Crux.Operations.Services;

namespace Crux.Operations.Flock;

/// <summary>Gathers the facts for <see cref="ProductionChecklist"/>.</summary>
public static class ProductionDoctor
{
    public static async Task<Outcome<DoctorJson>> ExamineAsync(Session session, CancellationToken cancellationToken)
    {
        await session.ConnectAsync(cancellationToken);
        var admission = await NodeApprovals.ListAsync(session, default, cancellationToken);
        var alerts = await AlertReceivers.ListAsync(session, default, cancellationToken);
        var losses = await ListPlans.SurveyLossesAsync(session, default, cancellationToken);
        var facts = new ProductionFacts(
            IsOnNode: session.Options.Host is null,
            await FindRootKeyAsync(session, cancellationToken),
            NeedsApproval: admission.Value.Admission == "approve",
            await new BackupClient(session, cancellationToken).GetStateAsync(),
            alerts.Value.Receivers,
            losses.Value
        );
        var findings = ProductionChecklist.Judge(facts);
        return new(new(findings, "", ""), findings.Exists(finding => finding.Trouble) ? ExitCode.No : ExitCode.Ok);
    }

    private static async Task<string?> FindRootKeyAsync(Session session, CancellationToken cancellationToken)
    {
        var home = Environment.GetFolderPath(Environment.SpecialFolder.UserProfile);
        string?[] places = [session.Options.KeyPath, Path.Join(home, OperatorKey.DefaultPath)];
        foreach (var path in places.OfType<string>().Distinct().Where(File.Exists))
        {
            try
            {
                using var root = await FlockRootKey.ReadAsync(session.Node, path, cancellationToken);
                return path;
            }
            catch (Failure other) when (other.ExitCode == ExitCode.Refused)
            {
                // It is another operator's key.
            }
        }
        return null;
    }
}
