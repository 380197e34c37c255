using Google.Protobuf.WellKnownTypes;
using Grpc.Core;

namespace Crux.Client.Tests.Streams;

/// <summary>What a test makes the streaming methods do.</summary>
public sealed class StreamScript
{
    private int _begun;

    /// <summary>How many calls have arrived.</summary>
    public int Begun => Volatile.Read(ref _begun);

    /// <summary>The newest call.</summary>
    public ServerCallContext? Last { get; private set; }

    /// <summary>Takes the number of the call, from 1, what it may read and what it may write.</summary>
    public Func<int, IAsyncStreamReader<StringValue>?, IServerStreamWriter<StringValue>?, CancellationToken, Task> Run { get; set; } = (_, _, _, _) => Task.CompletedTask;

    /// <summary>Its number goes with each call's headers, under <c>call</c>.</summary>
    public Task BeginAsync(IAsyncStreamReader<StringValue>? heard, IServerStreamWriter<StringValue>? told, ServerCallContext context)
    {
        Last = context;
        var number = Interlocked.Increment(ref _begun);
        context.GetHttpContext().Response.Headers["call"] = $"{number}";
        return Run(number, heard, told, context.CancellationToken);
    }
}
