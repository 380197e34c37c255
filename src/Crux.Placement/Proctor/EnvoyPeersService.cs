using System.Threading.Channels;
using Crux.Node.Systems;
using Crux.Plumbing;
using Crux.Protos.Apps;
using Crux.Scheduling.Envoys;
using Grpc.Core;

namespace Crux.Placement.Proctor;

/// <summary>Proctor's end of an envoy's stream.</summary>
internal sealed class EnvoyPeersService(ProctorSystem proctor) : EnvoyPeers.EnvoyPeersBase
{
    public override async Task Attend(
        IAsyncStreamReader<EnvoyAnswer> requestStream,
        IServerStreamWriter<EnvoyEvent> responseStream,
        ServerCallContext context
    )
    {
        if (!await requestStream.MoveNext(context.CancellationToken))
            return;
        var (driver, events) = (
            await proctor.GetDriverAsync(context.CancellationToken),
            Channel.CreateBounded<EnvoyEvent>(1)
        );
        var session = new EnvoySession(requestStream.Current.Name, PeerCaller.Of(context), next =>
            _ = (next is not null && events.Writer.TryWrite(next)) || events.Writer.TryComplete()
        );
        var opened = new TaskCompletionSource<bool>(TaskCreationOptions.RunContinuationsAsynchronously);
        await driver.ChangeEnvoysAsync(
            (board, _) => opened.SetResult(driver.Runs(session.Node, session.Name) && board.TryOpen(session))
        );
        if (await Task.WhenAny(opened.Task, driver.Ended) != opened.Task || !await opened.Task)
            throw CallFault.Refused($"Another process is the envoy {session.Name}, or no list runs it on this node.");
        try
        {
            await Loops.UntilFirstEndsAsync(context.CancellationToken, driver.Ended.WaitAsync, WriteAsync, ReadAsync);
        }
        catch (Exception ended) when (ended is IOException or OperationCanceledException)
        {
            // The envoy went away.
        }
        finally
        {
            await driver.ChangeEnvoysAsync((board, _) => board.Close(session));
        }

        async Task WriteAsync(CancellationToken token)
        {
            await foreach (var next in events.Reader.ReadAllAsync(token))
                await responseStream.WriteAsync(next, token);
        }

        async Task ReadAsync(CancellationToken token)
        {
            await foreach (var answer in requestStream.ReadAllAsync(token))
                await driver.ChangeEnvoysAsync((_, now) => EnvoyBoard.Take(session, answer, now));
        }
    }
}
