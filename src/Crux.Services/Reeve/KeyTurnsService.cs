using Crux.Machines.Flock.Authority;
using Crux.Protos;
using Crux.Services.Operator;
using Grpc.Core;

namespace Crux.Services.Reeve;

/// <summary>Has processes of this node take new keys. Whoever may have a name may turn its keys; who may have any, and may operate the node, everybody's.</summary>
internal sealed class KeyTurnsService(KeyGenerations generations, ILocalNames names) : KeyTurns.KeyTurnsBase
{
    public override Task<TurnKeysReply> Turn(TurnKeysRequest request, ServerCallContext context)
    {
        if (request.Service.Length > 0 && !NameRules.Holds(request.Service))
            throw RpcFault.Invalid($"The service whose keys are to be replaced needs {NameRules.InWords}: an instance, or a client's name.");
        // Asked once: another call may take the last room for a name, and then this one was not let through for that.
        var isForAll = generations.TurnsAll(request.Service);
        if (names.FindProblem(context, isForAll ? TrustParty.Any : request.Service) is { } problem)
            throw RpcFault.Denied(problem);
        if (isForAll && context.GetHttpContext().Features.Get<LocalRole>() is { Role: < OperatorRole.Operate })
            throw RpcFault.Denied("To replace the keys of all services on this node takes the role 'operate': run it as root, or name a service.");
        try
        {
            var turned = generations.Turn(request.Service, request.AtOnce, isForAll);
            return Task.FromResult(new TurnKeysReply
            {
                Generation = ToProto(request.Service, turned),
                Unknown = request.Service.Length > 0 && generations.SignedFor.IsUnknown(request.Service),
            });
        }
        catch (InvalidOperationException full)
        {
            throw RpcFault.Exhausted(full.Message);
        }
        catch (IOException unkept)
        {
            throw new RpcException(new Grpc.Core.Status(StatusCode.Internal, $"No key was replaced, because the node can't write it down: {unkept.Message}"));
        }
    }

    public static Protos.KeyGeneration ToProto(string service, KeyGeneration generation) =>
        new() { Service = service, Generation = generation.Number, Oldest = generation.Oldest };
}
