using Crux.Operations;

namespace Crux.Cli.Running;

/// <summary>Ends every failure of a command as a message and an exit code.</summary>
internal static class FailureGuard
{
    public static async Task<int> RunAsync(
        IReply reply,
        SessionOptions options,
        OperationFacts facts,
        Func<CancellationToken, Task<int>> work,
        CancellationToken cancellationToken
    )
    {
        try
        {
            return await work(cancellationToken);
        }
        catch (Exception problem)
            when (cancellationToken.IsCancellationRequested && problem is not Failure { ExitCode: ExitCode.Interrupted }
            )
        {
            return ExitCode.Interrupted;
        }
        catch (Exception problem) when (NodeErrors.FailureOf(problem, options, facts) is { } failure)
        {
            if (failure.Details is { } details)
                reply.Answer(() => details, _ => { });
            return reply.Fail(failure.ExitCode, failure.Message);
        }
    }
}
