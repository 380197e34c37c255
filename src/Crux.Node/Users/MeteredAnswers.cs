using Crux.Services;
using Google.Protobuf;
using Grpc.Core;
using Grpc.Core.Interceptors;
using Microsoft.Extensions.Hosting;

namespace Crux.Node.Users;

/// <summary>
/// Counts the answers that a user of the socket has not read yet, each of which is a copy in this process. One that is too much ends its call with RESOURCE_EXHAUSTED:
/// to wait, it would have to be kept.
/// </summary>
internal sealed class MeteredAnswers(IHostApplicationLifetime lifetime) : Interceptor
{
    /// <summary>Of one user at once: two of the largest.</summary>
    public const int MaxHeldBytes = 2 * LocalHosting.MaxAnswerBytes;

    /// <summary>Smaller ones are bounded by the number of calls: a process that stands still must not cost the others of its user their beats.</summary>
    private const int CountedFromBytes = 4 * 1024;

    private readonly UserShares _shares = new(MaxHeldBytes);

    public override async Task<TResponse> UnaryServerHandler<TRequest, TResponse>(TRequest request, ServerCallContext context, UnaryServerMethod<TRequest, TResponse> continuation)
    {
        var answer = await continuation(request, context);
        if (UserOf(context) is { } user && Hold(user, answer) is { } held)
            context.GetHttpContext().Response.RegisterForDispose(held);
        return answer;
    }

    public override Task ServerStreamingServerHandler<TRequest, TResponse>(
        TRequest request, IServerStreamWriter<TResponse> responseStream, ServerCallContext context, ServerStreamingServerMethod<TRequest, TResponse> continuation) =>
        continuation(request, Meter(responseStream, context), context);

    public override Task DuplexStreamingServerHandler<TRequest, TResponse>(
        IAsyncStreamReader<TRequest> requestStream, IServerStreamWriter<TResponse> responseStream, ServerCallContext context,
        DuplexStreamingServerMethod<TRequest, TResponse> continuation) =>
        continuation(requestStream, Meter(responseStream, context), context);

    private static uint? UserOf(ServerCallContext context) => context.GetHttpContext().Features.Get<LocalUser>()?.Id;

    private IServerStreamWriter<T> Meter<T>(IServerStreamWriter<T> answers, ServerCallContext context) =>
        UserOf(context) is { } user ? new Writer<T>(answers, this, user, lifetime.ApplicationStopping) : answers;

    private Held? Hold<T>(uint user, T answer)
    {
        var bytes = ((IMessage)answer!).CalculateSize();
        if (bytes < CountedFromBytes)
            return null;
        return _shares.TryTake(user, bytes) ? new Held(_shares, user, bytes) : throw new RpcException(new Status(
            StatusCode.ResourceExhausted, $"The processes of user {user} have {MaxHeldBytes >> 20} MiB of answers to read, and that is the most of one user: see whether one of them stands still, and ask again."));
    }

    private sealed class Held(UserShares shares, uint user, int bytes) : IDisposable
    {
        public void Dispose() => shares.Return(user, bytes);
    }

    private sealed class Writer<T>(IServerStreamWriter<T> inner, MeteredAnswers meter, uint user, CancellationToken stopping) : IServerStreamWriter<T>
    {
        public WriteOptions? WriteOptions { get => inner.WriteOptions; set => inner.WriteOptions = value; }

        public Task WriteAsync(T message) => WriteAsync(message, CancellationToken.None);

        public async Task WriteAsync(T message, CancellationToken cancellationToken)
        {
            cancellationToken.ThrowIfCancellationRequested();
            using var held = meter.Hold(user, message);
            // Not the call's token: behind a full socket Kestrel keeps the answer of a call that was given up, and the write ends when it lets go of it.
            await inner.WriteAsync(message, stopping);
        }
    }
}
