using Crux.Protos;
using Grpc.Core;

namespace Crux.Operations;

/// <summary>What every operation gets: the connection to a node, the operator's key, and the caller.</summary>
public sealed class Session(SessionOptions options, ICaller caller) : IDisposable
{
    private RemoteNode? _remote;
    private NodeConnection? _node;

    public SessionOptions Options => options;

    public ICaller Caller => caller;

    /// <summary>It needs <see cref="ConnectAsync"/> first.</summary>
    public NodeConnection Node => _node ?? throw new InvalidOperationException("The session is not connected.");

    public TimeSpan Timeout => options.Timeout;

    public bool AllowsStop => options.AllowsStop;

    /// <summary>The key that signs.</summary>
    /// <exception cref="Failure">There is none.</exception>
    public string KeyPath => options.KeyPath ?? throw MissingKey();

    public static Failure MissingKey() =>
        new(
            ExitCode.Usage,
            $"This needs an operator key: name it with --operator-key FILE or {SessionOptions.KeyVariable}. "
                + "It is the NAME.operator file from 'crux secret new' or 'crux operator key'."
        );

    /// <summary>An empty text adds nothing.</summary>
    public void Warn(string text)
    {
        if (text.Length > 0)
            caller.Warn(text);
    }

    public void Report(string line) => caller.Report(line);

    public IProgressDisplay StartProgress() => caller.StartProgress();

    /// <summary>The same connection for another caller. Only this session closes it: don't dispose the new one.</summary>
    public Session For(ICaller other) => new(options, other) { _node = _node };

    /// <exception cref="Failure">The node can't be reached, or is another than was meant.</exception>
    public async Task ConnectAsync(CancellationToken cancellationToken)
    {
        if (options.Host is { } host)
            _remote = new(host, options.KeyPath, options.NodeId, Timeout) { IsForHorde = options.Horde.Length > 0 };
        _node = await OpenAsync(cancellationToken);
        _node.Believed = options.Believed;
        _node.IsDryRun = options.IsDryRun;
        await _node.EnterAsync(options.Horde, cancellationToken);
        if (_remote is not null && (_remote.IsToTell || options.Contacts is { IsOld: true }))
            await LearnAsync(_node.Within(cancellationToken));
        await caller.NoteConnectedAsync(_node, cancellationToken);
    }

    /// <summary>Keeps the remembered members current, for a session that lasts. It ends only when it is cancelled.</summary>
    public async Task FollowMembersAsync(CancellationToken cancellationToken)
    {
        while (true)
        {
            await Task.Delay(FlockContacts.MaxAge, cancellationToken);
            try
            {
                if (_remote is not null)
                    await LearnAsync(new(deadline: DateTime.UtcNow + Timeout, cancellationToken: cancellationToken));
            }
            catch (RpcException)
            {
                // The members that are remembered stay.
            }
        }
    }

    /// <summary>Runs an operation, and accounts for the orders that it has given. Returns the exit code.</summary>
    public async Task<int> RunAsync(Func<Task<int>> operation, CancellationToken cancellationToken)
    {
        try
        {
            var code = await operation();
            var unheard = _node?.Unheard ?? "";
            Warn(_node?.Scrutiny?.Unkept ?? "");
            Warn(unheard);

            // An order that the flock may not have heard of is no success, whatever the operation said of it.
            return code == ExitCode.Ok && unheard.Length > 0 ? ExitCode.No : code;
        }
        catch (Exception problem)
            when (cancellationToken.IsCancellationRequested
                && _node?.Taken is { } order
                && problem is not Failure { ExitCode: ExitCode.Interrupted }
            )
        {
            throw new Failure(
                ExitCode.Interrupted,
                $"Order {order} was accepted and stays in effect, but the command did not finish. See 'crux audit'."
            );
        }
        catch (RpcException lost) when (_node?.Taken is { } order && !OperatorOrders.IsRefusal(lost.StatusCode))
        {
            throw new Failure(
                ExitCode.Timeout,
                $"Order {order} was accepted and stays in effect, but the node stopped answering before the command finished. "
                    + "See 'crux audit' on any member."
            );
        }
    }

    public void Dispose()
    {
        _node?.Dispose();
        _remote?.Dispose();
    }

    private Task<NodeConnection> OpenAsync(CancellationToken cancellationToken)
    {
        if (_remote is null)
            return NodeConnection.OpenAsync(options.SocketPath, Timeout, cancellationToken, options.Interceptor);
        if (options.Contacts is not { } contacts)
            return NodeConnection.OpenAsync(_remote, Timeout, cancellationToken, options.Interceptor);
        var nodes = new NodeFailover(_remote, contacts, options, caller);
        return NodeConnection.OpenAsync(nodes, options, cancellationToken);
    }

    private async Task LearnAsync(CallOptions call)
    {
        var reply = await Node.Operator.ListMembersAsync(new ListMembersRequest(), call);
        var keys = await Node.Operator.GetKeysAsync(new GetKeysRequest(), call);
        var seen = reply
            .Members.OrderBy(member => member.Unreachable)
            .Select(member => new FlockContact($"{NodeId.Read(member.NodeId.Span)}", member.Name, member.Address));
        var known = _remote!.Known;
        var isDue = _remote.IsToTell;
        try
        {
            // Another command may have revoked a node since this session began.
            known.Reload();
            known.Learn(
                [.. reply.Members.Select(member => (NodeId.Read(member.NodeId.Span), member.Name))],
                reply.Settled && reply.Unnamed == 0,
                keys.ShutOut.Select(other => NodeId.Read(other.NodeId.Span))
            );
        }
        catch (Failure unkept)
        {
            // The key is on a read-only medium. This node answers all the same, and the next one has to be named again.
            if (isDue)
                caller.LogWarning(unkept.Message);
        }
        options.Contacts?.Learn(seen, known);
    }
}
