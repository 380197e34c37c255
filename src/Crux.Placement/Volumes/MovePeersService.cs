using Crux.Contracts.Instances;
using Crux.Node.Systems;
using Crux.Picket.Volumes;
using Crux.Plumbing;
using Crux.Scheduling;
using Grpc.Core;

namespace Crux.Placement.Volumes;

/// <summary>Lets the new node of a move read this node's volumes.</summary>
internal sealed class MovePeersService(MoveDriver driver, NodeContext node) : MovePeers.MovePeersBase
{
    /// <summary>The other node may get its share first.</summary>
    private static readonly TimeSpan ShareLimit = TimeSpan.FromSeconds(20);

    private static readonly TimeSpan LookPeriod = TimeSpan.FromMilliseconds(15);

    public override Task ListFiles(
        CopyRequest request,
        IServerStreamWriter<CopyPart> responseStream,
        ServerCallContext context
    ) =>
        ExplainingAsync(async () =>
        {
            var token = context.CancellationToken;
            var duty = await FindDutyAsync(request, context);
            // Its instance may take minutes to stop, and the move may be undone meanwhile.
            while (request.IsLast && !await driver.Access!.TrySealAsync(duty.Owner, duty.Id, token))
            {
                await Task.Delay(LookPeriod, node.Clock.Time, token);
                // The stop has a deadline of its own, so the caller must not take it for a stall.
                await responseStream.WriteAsync(new CopyPart(), token);
                duty = await FindDutyAsync(request, context);
            }
            await using var process = await driver.Access!.StartAsync(CopyCommands.List(duty, request.IsLast), token);
            await AnswerAsync(process, responseStream, token);
        });

    public override Task Sync(
        IAsyncStreamReader<CopyPart> requestStream,
        IServerStreamWriter<CopyPart> responseStream,
        ServerCallContext context
    ) =>
        ExplainingAsync(async () =>
        {
            var token = context.CancellationToken;
            if (!await requestStream.MoveNext(token) || requestStream.Current.Request is not { } request)
                throw CallFault.Refused("The request names no move.");
            var run = CopyCommands.Server(await FindDutyAsync(request, context), request, driver.Access!.HasOwners)
                ?? throw CallFault.Refused(
                    $"It does not allow these options of rsync: {string.Join(' ', request.Options)}."
                );
            await using var process = await driver.Access!.StartAsync(run, token);
            await Loops.UntilFirstEndsAsync(
                token,
                ending => AnswerAsync(process, responseStream, ending),
                async ending =>
                {
                    while (
                        await requestStream.MoveNext(ending)
                        && await CopyStreams.TryWriteAsync(process, requestStream.Current.Data.Memory, ending)
                    ) { }
                    process.EndInput();
                    await Task.Delay(Timeout.InfiniteTimeSpan, ending);
                }
            );
        });

    private static async Task ExplainingAsync(Func<Task> serve)
    {
        try
        {
            await serve();
        }
        catch (InstanceRefusedException problem) when (problem.InnerException is null)
        {
            throw CallFault.Refused(problem.Message);
        }
        catch (Exception problem)
            when (problem
                    is InstanceRefusedException
                        or IOException
                        or OperationCanceledException
                        or InvalidOperationException
            )
        {
            throw new RpcException(new Status(StatusCode.Unavailable, problem.Message));
        }
    }

    private async Task AnswerAsync(
        VolumeProcess process,
        IServerStreamWriter<CopyPart> replies,
        CancellationToken cancellationToken
    )
    {
        await CopyStreams.SendAsync(process, replies, () => { }, cancellationToken);
        var end = await process.WaitAsync(cancellationToken);
        // A launcher that gives volumes uids of their own also confines these programs.
        var hasOwners = driver.Access!.HasOwners;
        await replies.WriteAsync(
            new CopyPart
            {
                End = end,
                HasOwners = hasOwners,
                TakesPaths = hasOwners,
            },
            cancellationToken
        );
    }

    private async Task<MoveDuty> FindDutyAsync(CopyRequest request, ServerCallContext context)
    {
        var caller = PeerCaller.Of(context).ToArray();
        for (
            var until = node.Clock.Now() + ShareLimit;
            ;
            await Task.Delay(LookPeriod, node.Clock.Time, context.CancellationToken)
        )
        {
            var own = driver.Duties.Where(it =>
                (it.Owner, it.Id) == (request.Owner, request.Id) && it.PeerId.Span.SequenceEqual(caller)
            );
            if (
                own.FirstOrDefault(it => it.Task == MoveTask.Seal || (it.Task == MoveTask.Send && !request.IsLast)) is
                { } duty
            )
                return duty;
            if (node.Clock.Now() >= until)
                throw new RpcException(
                    new Status(StatusCode.Unavailable, "The scheduler has not told it of this move.")
                );
        }
    }
}
