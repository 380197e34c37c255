using Crux.Hordes.Scopes;
using Crux.Scheduling.Changes;
using Grpc.Core;

namespace Crux.Operations;

/// <summary>Turns what ends an operation into an exit code, and a message that says what to do.</summary>
public static class NodeErrors
{
    /// <summary>Null for a fault of this program.</summary>
    public static Failure? FailureOf(Exception problem, SessionOptions options, OperationFacts facts) =>
        problem switch
        {
            Failure failure => failure,
            RpcException call when Explain(call, options, facts) is var (code, message) => new(code, message),
            IOException => new(
                ExitCode.Refused,
                $"{problem.Message.TrimEnd('.')}. Check the path, its permissions and the free space."
            ),
            _ => null,
        };

    public static (int Code, string Message) Explain(
        RpcException problem,
        SessionOptions options,
        OperationFacts facts
    ) =>
        problem.StatusCode switch
        {
            // A Failure inside came from our own way to the socket, and says it best.
            _ when problem.Status.DebugException?.GetBaseException() is Failure failure => (
                failure.ExitCode,
                failure.Message
            ),
            StatusCode.DeadlineExceeded => (
                ExitCode.Timeout,
                $"The node accepted the call but did not answer within {SpanText.Brief(options.Timeout)}. "
                    + (
                        facts.HasCommandLine
                            ? "Give it longer with --timeout 30s, or see 'journalctl -u fulcrum'."
                            : "It may be overloaded or switched off. See 'journalctl -u fulcrum' there."
                    )
                    + TimeoutAdvice.For(facts.Command, facts.CheckWith, facts.GivesOrders)
            ),
            StatusCode.InvalidArgument => (ExitCode.Usage, problem.Status.Detail),
            StatusCode.Unimplemented => (
                ExitCode.Refused,
                "This node's fulcrum doesn't know that command: its version differs from crux's. Compare 'crux --version' with 'fulcrum --version'."
            ),
            StatusCode.Aborted when problem.Status.DebugException is null => (ExitCode.Refused, problem.Status.Detail),
            StatusCode.PermissionDenied when problem.Status.Detail == ScopeRefusals.NoHorde && !facts.TakesHorde => (
                ExitCode.Refused,
                $"This key belongs to a horde, and 'crux {facts.Command}' needs a key of the whole flock. Ask an operator of the flock."
            ),
            StatusCode.PermissionDenied => (ExitCode.Refused, problem.Status.Detail),
            StatusCode.FailedPrecondition when problem.Trailers.Get(StopText.Trailer) is not null => (
                ExitCode.No,
                problem.Status.Detail
            ),
            StatusCode.FailedPrecondition => (ExitCode.Refused, problem.Status.Detail),
            StatusCode.Unavailable
            or StatusCode.Internal when problem.Status.DebugException is not null && options.AskedHost is { } host => (
                ExitCode.Refused,
                $"The node at {host} ended the connection. Possible causes: it does not accept this operator key, the key has too many connections, "
                    + "the network failed, or the node is stopping. "
                    + (
                        facts.TakesHorde
                            ? "The key of a horde needs --horde."
                            : "This command needs a key of the whole flock, not that of a horde."
                    )
                    + " See 'crux operator list' on a node."
            ),
            StatusCode.Unavailable or StatusCode.Internal when problem.Status.DebugException is not null => (
                ExitCode.Unreachable,
                $"The process on the socket {options.SocketPath} is not a node, or the node is stopping. See 'systemctl status fulcrum'."
            ),
            StatusCode.Unavailable => (
                ExitCode.Unreachable,
                $"The node is stopping: {problem.Status.Detail}. See 'systemctl status fulcrum'."
            ),
            _ => (
                ExitCode.Refused,
                $"The node refused: {problem.Status.Detail} ({problem.StatusCode}). See 'journalctl -u fulcrum'."
            ),
        };
}
