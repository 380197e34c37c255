using Crux.Protos;

namespace Crux.Operations.Flock;

/// <summary>How a node's start-up went, or what it waits for.</summary>
public static class NodeBoot
{
    public static async Task<Outcome<GetBootReply>> GetAsync(
        Session session,
        NoRequest _,
        CancellationToken cancellationToken
    )
    {
        var node = session.Node;
        var reply = await node.Operator.GetBootAsync(new GetBootRequest(), node.Within(cancellationToken));

        foreach (var failed in reply.Steps.Where(step => step.State == BootState.Failed))
            session.Warn($"'{failed.Name}' failed. See 'journalctl -u fulcrum' and 'fulcrum check'.");
        return new(reply, IsDone(reply) ? ExitCode.Ok : ExitCode.No);
    }

    public static bool IsDone(GetBootReply boot) =>
        boot.Steps.Count > 0 && boot.Steps.All(step => step.State is BootState.Done or BootState.Idle);
}
