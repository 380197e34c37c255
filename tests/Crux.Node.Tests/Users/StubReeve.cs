using System.Collections.Concurrent;
using Crux.Protos;
using Grpc.Core;

namespace Crux.Node.Tests.Users;

/// <summary>Answers at once, or keeps a call until its caller leaves.</summary>
internal sealed class StubReeve : Reeve.ReeveBase
{
    /// <summary>What whoever names a selector is told.</summary>
    public FindReply Answer { get; set; } = new();

    /// <summary>The first letter of each address that it was asked to meet.</summary>
    public ConcurrentQueue<char> Met { get; } = new();

    /// <summary>Of each watch whose answer is written, what tells that its caller has left.</summary>
    public ConcurrentQueue<CancellationToken> Watches { get; } = new();

    public override Task<FindReply> Find(FindRequest request, ServerCallContext context) => Task.FromResult(request.Selector is null ? new FindReply() : Answer);

    public override async Task Watch(WatchRequest request, IServerStreamWriter<FindReply> responseStream, ServerCallContext context)
    {
        var writing = responseStream.WriteAsync(Answer, context.CancellationToken);
        Watches.Enqueue(context.CancellationToken);
        await writing;
    }

    public override async Task WatchKeys(WatchKeysRequest request, IServerStreamWriter<WatchKeysReply> responseStream, ServerCallContext context)
    {
        await responseStream.WriteAsync(new WatchKeysReply());
        await UntilLeftAsync(context);
    }

    public override async Task<MeetReply> Meet(MeetRequest request, ServerCallContext context)
    {
        Met.Enqueue(request.Address[0]);
        await UntilLeftAsync(context);
        return new MeetReply();
    }

    public static async Task UntilLeftAsync(ServerCallContext context) =>
        await Task.Delay(Timeout.InfiniteTimeSpan, context.CancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
}
