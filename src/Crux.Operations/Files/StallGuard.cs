using Crux.Pastiche;
using Grpc.Core;

namespace Crux.Operations.Files;

/// <summary>The time limit of a transfer. It counts from the last progress, because a large file may take any time.</summary>
internal static class StallGuard
{
    /// <summary>Runs <paramref name="transfer"/>, which calls its first argument after each step.</summary>
    /// <exception cref="Failure">Nothing moved for a minute, or for <c>--timeout</c> if that is longer, or no node has the file.</exception>
    public static async Task<T> RunAsync<T>(
        Session session,
        Func<Action, CancellationToken, Task<T>> transfer,
        CancellationToken cancellationToken
    )
    {
        var limit = TimeSpan.FromTicks(Math.Max(session.Timeout.Ticks, 2 * PasticheLimits.StallLimit.Ticks));
        using var stall = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        stall.CancelAfter(limit);
        try
        {
            return await transfer(() => stall.CancelAfter(limit), stall.Token);
        }
        catch (Exception problem)
            when (problem is RpcException or OperationCanceledException
                && stall.IsCancellationRequested
                && !cancellationToken.IsCancellationRequested
            )
        {
            throw new Failure(
                ExitCode.Timeout,
                $"The transfer made no progress for {SpanText.Brief(limit)}. Try again, or allow more with --timeout."
            );
        }
        catch (RpcException problem) when (problem.StatusCode == StatusCode.NotFound)
        {
            throw new Failure(ExitCode.No, problem.Status.Detail);
        }
    }
}
