using Crux.Backups;
using Crux.Hordes;
using Crux.Machines.Flock.Authority;
using Crux.Placement;
using Crux.Services.Operator;

namespace Crux.Operations.Actions;

/// <summary>Says which calls to a node need a <see cref="SignedAction"/>. It does no IO.</summary>
internal static class ChangingCalls
{
    private static readonly Dictionary<string, OperatorRole> Roles = VerbRoles.Of([
        Protos.Operator.Descriptor,
        Protos.RuleDesk.Descriptor,
        Protos.HealthDesk.Descriptor,
        Protos.KeyNames.Descriptor,
        Protos.Reeve.Descriptor,
        Store.Wire.Info.Descriptor,
        Store.Wire.ManifestAdmin.Descriptor,
        Crux.Pastiche.FileDesk.Descriptor,
        Crux.Pastiche.S3.S3Desk.Descriptor,
        Crux.Placement.Muster.MusterDesk.Descriptor,
        Placements.Descriptor,
        CommandDesk.Descriptor,
        HordeDesk.Descriptor,
        BackupDesk.Descriptor,
        Crux.Monitoring.MonitorDesk.Descriptor,
        Crux.Monitoring.Alerts.AlertDesk.Descriptor,
        Crux.Ingress.IngressDesk.Descriptor,
        Crux.Overlay.Overlays.Descriptor,
    ]);

    /// <param name="method">As gRPC sends it.</param>
    public static bool NeedsSignature<TRequest>(string method, TRequest? request)
    {
        // These carry a signed document, and the node checks and audits that.
        var signsItself =
            typeof(TRequest) == typeof(CommandRequest) || request is HordeChange or BackupJob { HasRestore: true };
        // A method that is missing above counts as a change.
        return !signsItself && Roles.GetValueOrDefault(method, OperatorRole.Operate) > OperatorRole.View;
    }
}
