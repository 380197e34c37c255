using Crux.Cli.Tests.Hordes;
using Crux.Operations;
using Grpc.Core;
using Grpc.Core.Interceptors;

namespace Crux.Cli.Tests;

public sealed class LateCallTests(HordeFlock flock) : IClassFixture<HordeFlock>
{
    // 'crux apply compose.yaml' asks only after it has built the images.
    [Fact]
    public async Task The_question_for_the_authority_gets_the_whole_timeout_whenever_it_is_asked()
    {
        var (cancel, timeout, recorder) = (
            TestContext.Current.CancellationToken,
            TimeSpan.FromSeconds(90),
            new DeadlineRecorder()
        );
        using var node = await NodeConnection.OpenAsync(flock.Flock[1].SocketPath, timeout, cancel, recorder);
        var askedAt = DateTime.UtcNow;
        await node.GetAuthorityAsync(cancel);
        Assert.True(recorder.Deadline >= askedAt + timeout && recorder.Deadline > node.Deadline);
    }

    private sealed class DeadlineRecorder : Interceptor
    {
        public DateTime? Deadline { get; private set; }

        public override AsyncUnaryCall<TResponse> AsyncUnaryCall<TRequest, TResponse>(
            TRequest request,
            ClientInterceptorContext<TRequest, TResponse> context,
            AsyncUnaryCallContinuation<TRequest, TResponse> continuation
        )
        {
            Deadline = context.Options.Deadline;
            return continuation(request, context);
        }
    }
}
