using Crux.Contracts.Instances;
using Crux.Placement;
using Crux.Scheduling;
using Crux.Scheduling.Dean;
using Google.Protobuf;

namespace Crux.Operations.Services;

/// <summary>Runs a command inside an instance.</summary>
public static class InstanceExec
{
    /// <summary>Returns the command's exit code.</summary>
    public static async Task<int> RunAsync(
        Session session,
        ExecOrder order,
        IExecTerminal? terminal,
        Action<ExecOutput> show,
        CancellationToken cancellationToken
    )
    {
        var client = new PlacementClient(session);
        var instance = await FindAsync(client, order.Instance, order.Node, cancellationToken);
        var command = new NodeCommand
        {
            NodeId = instance.NodeId,
            Exec = instance.Status.Id,
            Arguments = { order.Command },
        };
        var input = order is { HasInput: true, HasTerminal: false } ? session.Caller.OpenInput() : Stream.Null;
        return await SignedCall.RunAsync(
            client,
            session.KeyPath,
            command,
            input,
            Show,
            cancellationToken,
            terminal: terminal
        );

        void Show(ExecOutput part)
        {
            // A container's runtime complains outside the terminal, so nothing has added carriage returns.
            if (part.HasError && order.HasTerminal)
                part.Error = ByteString.CopyFromUtf8(part.Error.ToStringUtf8().ReplaceLineEndings("\r\n"));
            if (part.HasOutput || part.HasError)
                show(part);
        }
    }

    private static async Task<InstanceState> FindAsync(
        PlacementClient client,
        string name,
        string node,
        CancellationToken cancellationToken
    )
    {
        await NodeNames.DemandUnambiguousAsync(client.Node, [node], cancellationToken);
        var (service, index) = InstanceChoice.Split(name);
        var request = new StateRequest { Service = service, Node = node };
        if (index is not null)
            request.Index = index.Value;
        var state = await client.GetStateAsync(request, cancellationToken);
        // The id is what gets signed, so it is checked here, whatever the node says of it.
        var prefix =
            $"{client.Node.Qualify(InstanceName.TryParse(service, out var exact, out _) ? exact.Api : service)}.{(index is null ? "" : $"{index}.")}";
        return PlacementText
            .InOrder(state.Instances)
            .OrderBy(it => it.Outdated)
            .FirstOrDefault(it => it.Status.Pid != 0 && it.State != InstanceStates.Unknown && IsMeant(it.Status.Id))
            ?? throw new Failure(
                ExitCode.No,
                $"No instance of '{name}' has a running process. See 'crux ps {service}'. {state.Unavailable}".TrimEnd()
            );

        bool IsMeant(string id) =>
            id.StartsWith(prefix, StringComparison.Ordinal)
            || id.StartsWith(LocalIds.Prefix + prefix, StringComparison.Ordinal);
    }
}
