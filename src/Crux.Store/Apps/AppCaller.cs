using Crux.Services;
using Crux.Services.Hordes;
using Crux.Services.Trust;
using Grpc.Core;

namespace Crux.Store.Apps;

/// <summary>A local process whose name the node has checked.</summary>
internal sealed record AppCaller(string Name)
{
    public string App => TrustParty.ApiOf(Name) ?? Name;

    /// <exception cref="RpcException">The process may not use that name.</exception>
    public static AppCaller Of(string name, ILocalNames names, ServerCallContext context)
    {
        if (!NameRules.Holds(name))
            throw new RpcException(
                new Status(StatusCode.InvalidArgument, $"An application's name needs {NameRules.InWords}.")
            );
        name = CallerHorde.Qualify(context, name);
        return names.FindProblem(context, name) is { } problem
            ? throw new RpcException(new Status(StatusCode.PermissionDenied, problem))
            : new AppCaller(name);
    }

    /// <summary>Says so if an operator has revoked this name on this node for good; otherwise null.</summary>
    public string? FindBan(RulesInForce rules, NodeId node) =>
        rules.Set.Bans.Any(ban =>
            ban is { IsForGood: true, To: "" }
            && ban.Node == node
            && (ban.Service == Name || ban.Service == App || ban.Service == HordeNames.LocalOf(Name))
        )
            ? $"{Name} is revoked on this node. See 'crux trust rules'."
            : null;
}
