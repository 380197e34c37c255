using Crux.Protos;
using Crux.Services.Hordes;
using Grpc.Core;
using Microsoft.Extensions.Hosting;

namespace Crux.Services.Health;

/// <summary>The local sink of heartbeats.</summary>
internal sealed class HeartbeaterService(HeartbeaterDriver driver, ILocalNames names, IHostApplicationLifetime lifetime) : Heartbeater.HeartbeaterBase
{
    public override async Task Beat(IAsyncStreamReader<BeatRequest> requestStream, IServerStreamWriter<BeatReply> responseStream, ServerCallContext context)
    {
        using var life = new StreamLife(context, lifetime);
        var process = driver.OpenProcess(context.GetHttpContext().Features.Get<LocalUser>()?.Id);
        try
        {
            while (await life.MoveNextAsync(requestStream))
            {
                var request = requestStream.Current;
                if (request.Goodbye)
                    await driver.GoodbyeAsync(process, life.Token);
                // A million empty points fit into one message, and to ask whose a name is reads files: one more than may be is enough to refuse them all.
                var sent = request.Points.Take(driver.MaxPoints + 1).ToList();
                // The others are not kept for as long as the caller likes to wait with reading.
                request.Points.Clear();
                if (CallerHorde.Of(context) is { Length: > 0 } horde)
                    sent.ForEach(point => (point.Instance, point.Group) = (HordeNames.Qualify(horde, point.Instance), point.Group == horde ? "" : point.Group));
                var foreign = sent.Where(_ => sent.Count <= driver.MaxPoints).Select(point => point.Instance).Distinct().ToDictionary(name => name, name => names.FindServingProblem(context, name)?.TrimEnd('.'), StringComparer.Ordinal);
                var points = sent.Where(point => foreign.GetValueOrDefault(point.Instance) is null).Select(HealthShape.Read).ToList();
                var refused = request.Goodbye ? [] : await driver.BeatAsync(process, points, life.Token);
                var wantsCalls = request.Calls is { } calls && await driver.NoteCallsAsync(process, new(calls.Finished, calls.Failed, calls.Open), life.Token);
                await responseStream.WriteAsync(new BeatReply { WantsCalls = wantsCalls, Node = EntryShape.ToProto(driver.Self), Refused = { refused, foreign.Values.OfType<string>().Distinct() } }, life.Token);
            }
        }
        catch (OperationCanceledException) when (life.IsOver)
        {
            life.ThrowIfNodeStops();
        }
        finally
        {
            // After a goodbye nothing is left to close. Not the call's token: it has ended, and this must still be heard.
            await driver.CloseAsync(process, CancellationToken.None);
        }
    }

    public override async Task Verdicts(VerdictsRequest request, IServerStreamWriter<Protos.Verdict> responseStream, ServerCallContext context)
    {
        using var life = new StreamLife(context, lifetime);
        try
        {
            var subscription = await driver.SubscribeProcessAsync(life.Token);
            foreach (var entry in subscription.Entries)
                await responseStream.WriteAsync(HealthShape.Opening(entry, subscription.Sequence), life.Token);
            // gRPC resets the stream if a write's token fires, and a stop right after this message must still end it with UNAVAILABLE.
            await responseStream.WriteAsync(new Protos.Verdict { Sequence = subscription.Sequence, Kind = Protos.VerdictKind.SnapshotEnd }, context.CancellationToken);
            await foreach (var verdict in subscription.Following.ReadAllAsync(life.Token))
                await responseStream.WriteAsync(HealthShape.ToProto(verdict), life.Token);
            life.ThrowIfNodeStops();
        }
        catch (OperationCanceledException) when (life.IsOver)
        {
            life.ThrowIfNodeStops();
        }
        catch (FellBehindException exception)
        {
            throw RpcFault.Exhausted(exception.Message);
        }
        catch (InvalidOperationException exception)
        {
            throw RpcFault.Exhausted(exception.Message);
        }
    }
}
