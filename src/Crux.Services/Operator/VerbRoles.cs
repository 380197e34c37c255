using Crux.Machines.Flock.Authority;
using Crux.Protos;
using Google.Protobuf.Reflection;

namespace Crux.Services.Operator;

/// <summary>The role that each call of an operator takes.</summary>
public static class VerbRoles
{
    // What an order says it proves itself, by its signature: whoever brings it.
    private static readonly string[] Signed = [nameof(Protos.Operator.OperatorClient.PlaceOrder), nameof(Protos.Operator.OperatorClient.OfferSecret), nameof(RuleDesk.RuleDeskClient.PlaceRules)];

    private static readonly Dictionary<string, OperatorRole> Roles = Of([Protos.Operator.Descriptor, RuleDesk.Descriptor, HealthDesk.Descriptor, KeyNames.Descriptor]);

    private static readonly string[] ProcessServices =
        [.. new[] { Heartbeater.Descriptor, Protos.Reeve.Descriptor, Rules.Descriptor, KeyTurns.Descriptor, Grpc.Health.V1.Health.Descriptor }.Select(service => $"/{service.FullName}/")];

    /// <summary>The role that a call takes; null where it is none of an operator's.</summary>
    /// <param name="path">As gRPC sends it: <c>/crux.v1.Operator/GetStatus</c>. Routes take any case, and a slash at the end, and so does this.</param>
    public static OperatorRole? For(string path) => Roles.TryGetValue(path.TrimEnd('/'), out var role) ? role : null;

    /// <summary>Whether a call belongs to a service for local processes, which needs no role.</summary>
    public static bool IsForProcesses(string path) => ProcessServices.Any(prefix => path.StartsWith(prefix, StringComparison.OrdinalIgnoreCase));

    /// <summary>The role that each method of <paramref name="services"/> takes, by its path.</summary>
    public static Dictionary<string, OperatorRole> Of(IEnumerable<ServiceDescriptor> services)
    {
        var roles = new Dictionary<string, OperatorRole>(StringComparer.OrdinalIgnoreCase);
        foreach (var service in services)
        {
            foreach (var method in service.Methods)
            {
                var isView = Signed.Contains(method.Name) || method.GetOptions()?.IdempotencyLevel == MethodOptions.Types.IdempotencyLevel.NoSideEffects;
                roles.Add($"/{service.FullName}/{method.Name}", isView ? OperatorRole.View : OperatorRole.Operate);
            }
        }
        return roles;
    }
}
