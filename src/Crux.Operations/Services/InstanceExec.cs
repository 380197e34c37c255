using Crux.Contracts.Instances;
using Crux.Placement;
using Crux.Scheduling;
using Crux.Scheduling.Dean;
using Google.Protobuf;

namespace Crux.Operations.Services;

/// <summary>Runs a command inside a running instance, or in a fresh one.</summary>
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
        var command = await ComposeAsync(client, order, cancellationToken);
        // Only the start of a fresh instance has steps.
        IProgressDisplay? progress = order.IsFresh ? session.StartProgress() : null;
        using var shown = progress;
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
            if (part.HasStep)
                progress?.Show(part.Step);
            else
                Interlocked.Exchange(ref progress, null)?.Dispose();
            // A container's runtime complains outside the terminal, so nothing has added carriage returns.
            if (part.HasError && order.HasTerminal)
                part.Error = ByteString.CopyFromUtf8(part.Error.ToStringUtf8().ReplaceLineEndings("\r\n"));
            if (part.HasOutput || part.HasError)
                show(part);
        }
    }

    /// <summary>The instance that a name means, which has a running process.</summary>
    /// <exception cref="Failure">There is none.</exception>
    internal static async Task<InstanceState> FindAsync(
        PlacementClient client,
        string name,
        string node,
        CancellationToken cancellationToken,
        string wantedId = ""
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
        if (state.Services is [{ Load.Asleep: true }] && state.Instances.Count == 0)
            throw new Failure(ExitCode.No, $"'{service}' is asleep. Send a request through its route, and try again.");
        return PlacementText
            .InOrder(state.Instances)
            .Where(it => wantedId.Length == 0 || it.Status.Id == wantedId)
            .OrderBy(it => it.Outdated)
            .FirstOrDefault(it => it.Status.Pid != 0 && it.State != InstanceStates.Unknown && IsMeant(it.Status.Id))
            ?? throw new Failure(
                ExitCode.No,
                $"No instance of '{name}'{(wantedId.Length > 0 ? " with that id" : "")} has a running process. See 'crux ps {service}'. {state.Unavailable}".TrimEnd()
            );

        bool IsMeant(string id) =>
            id.StartsWith(prefix, StringComparison.Ordinal)
            || id.StartsWith(LocalIds.Prefix + prefix, StringComparison.Ordinal);
    }

    private static async Task<NodeCommand> ComposeAsync(
        PlacementClient client,
        ExecOrder order,
        CancellationToken cancellationToken
    )
    {
        // An older node would run the command as the instance's user.
        if (order.IsFresh || order.User.Length > 0)
            await client.Node.DemandUpgradedFlockAsync(cancellationToken);
        var command = new NodeCommand
        {
            Arguments = { order.Command },
            User = order.User,
            WithoutEntrypoint = order.SkipsEntrypoint,
        };
        if (order.IsFresh)
        {
            var place = await PlaceAsync(client, order, cancellationToken);
            return new(command) { NodeId = place.NodeId, OneOff = place };
        }
        var instance = await FindAsync(client, order.Instance, order.Node, cancellationToken, order.Id);
        return new(command) { NodeId = instance.NodeId, Exec = instance.Status.Id };
    }

    private static async Task<OneOffPlace> PlaceAsync(
        PlacementClient client,
        ExecOrder order,
        CancellationToken cancellationToken
    )
    {
        await NodeNames.DemandUnambiguousAsync(client.Node, [order.Node], cancellationToken);
        var (service, index) = InstanceChoice.Split(order.Instance);
        var query = new OneOffQuery { Service = service, Node = order.Node };
        if (index is not null)
            query.Index = index.Value;
        var desk = new CommandDesk.CommandDeskClient(client.Node.Invoker);
        var place = await desk.PlaceOneOffAsync(query, client.Options(cancellationToken));

        // These get signed, so they are the operator's words, whatever the node says.
        place.Service = client.Node.Qualify(service);
        place.Index = index ?? place.Index;
        return place;
    }
}
