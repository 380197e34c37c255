using Crux.Client.Apps;
using Crux.Protos.Apps;
using Grpc.Core;

namespace Crux.Client;

/// <summary>The controller of an application whose statement names it with <c>envoy</c>. It gets one event at a time.</summary>
/// <remarks>
/// A handler may change the event's <c>State</c> and <c>Values</c>. They are stored when it returns, unless another process has become the envoy meanwhile.
/// If it throws, or is cut off, nothing is stored and the event comes again. So what it does elsewhere must be safe to repeat.
/// </remarks>
public abstract class CruxEnvoy
{
    /// <summary>Handles events until it is cancelled, and reconnects by itself. Problems go to standard error.</summary>
    /// <exception cref="RpcException">The node refuses this process for good.</exception>
    public async Task RunAsync(CancellationToken cancellationToken = default)
    {
        var link = AppLink.Of(null, null, null);
        using var channel = link.Open();
        for (var last = ""; ; await AppLink.PauseAsync(cancellationToken))
        {
            try
            {
                using var call = new Envoys.EnvoysClient(channel).Attend(cancellationToken: cancellationToken);
                await call.RequestStream.WriteAsync(new EnvoyAnswer { Name = link.Name }, cancellationToken);
                await ServeAsync(call, cancellationToken);
            }
            catch (Exception problem)
                when (!cancellationToken.IsCancellationRequested
                    && !(problem is RpcException refusal && AppLink.IsFinal(refusal))
                )
            {
                if (last != (last = link.Describe(problem)))
                    await Console.Error.WriteLineAsync($"The envoy is not connected: {last}", CancellationToken.None);
            }
        }
    }

    /// <summary>The answer that lets these changes begin. The others are proposed again afterwards.</summary>
    protected static EnvoyAnswer Approve(params IEnumerable<EnvoyChange> changes) =>
        new() { Approved = { changes.Select(change => change.Index) } };

    /// <summary>The answer that lets nothing begin. The operator sees the reason, and the changes are proposed again in a second.</summary>
    protected static EnvoyAnswer Defer(string reason) => new() { Reason = reason };

    /// <summary>Chooses among <c>app.Changes</c>, within ten seconds. The token is cancelled when this process is no longer the envoy.</summary>
    protected abstract Task<EnvoyAnswer> DecideAsync(EnvoyEvent app, CancellationToken cancellationToken);

    /// <summary>Called when <c>app.Came</c> has begun to serve.</summary>
    protected virtual Task OnCameAsync(EnvoyEvent app, CancellationToken cancellationToken) => Task.CompletedTask;

    /// <summary>Called when <c>app.Went</c> no longer serves.</summary>
    protected virtual Task OnWentAsync(EnvoyEvent app, CancellationToken cancellationToken) => Task.CompletedTask;

    private async Task ServeAsync(
        AsyncDuplexStreamingCall<EnvoyAnswer, EnvoyEvent> call,
        CancellationToken cancellationToken
    )
    {
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        for (var next = call.ResponseStream.MoveNext(cancellationToken); await next; )
        {
            var answer = AnswerAsync(call.ResponseStream.Current, ended.Token);
            // No event comes before the answer, so this ends early only with the stream.
            next = call.ResponseStream.MoveNext(cancellationToken);
            await (
                await Task.WhenAny(next, answer) == next
                    ? Task.WhenAll(ended.CancelAsync(), answer)
                    : call.RequestStream.WriteAsync(await answer, cancellationToken)
            );
        }
    }

    private async Task<EnvoyAnswer> AnswerAsync(EnvoyEvent app, CancellationToken cancellationToken)
    {
        try
        {
            await (
                app.Came is not null ? OnCameAsync(app, cancellationToken)
                : app.Went is not null ? OnWentAsync(app, cancellationToken)
                : Task.CompletedTask
            );
            return new EnvoyAnswer(app.Changes.Count > 0 ? await DecideAsync(app, cancellationToken) : new())
            {
                State = { app.State },
                Values = { app.Values },
            };
        }
        catch (Exception problem)
        {
            await Console.Error.WriteLineAsync(
                $"An event of {app.Application} failed, and will be repeated: {problem}",
                CancellationToken.None
            );
            return new EnvoyAnswer { Failed = true, Reason = problem.Message };
        }
    }
}
