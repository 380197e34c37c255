using Crux.Protos;
using Crux.Services;
using Grpc.Core;
using Grpc.Core.Interceptors;

namespace Crux.Node.Tests;

public sealed class WriteFaultTests
{
    [Fact]
    public async Task A_connection_that_closes_during_a_write_fails_it_as_unavailable()
    {
        using var call = WriteFaultInterceptor.Instance.AsyncDuplexStreamingCall(
            default(ClientInterceptorContext<ReeveReport, StewardPush>),
            _ => new(new ClosedWriter(), null!, null!, () => default, () => [], () => { })
        );

        var problem = await Assert.ThrowsAsync<RpcException>(() =>
            call.RequestStream.WriteAsync(new ReeveReport(), TestContext.Current.CancellationToken)
        );
        Assert.Equal(StatusCode.Unavailable, problem.StatusCode);
    }

    private sealed class ClosedWriter : IClientStreamWriter<ReeveReport>
    {
        public WriteOptions? WriteOptions { get; set; }

        public Task CompleteAsync() => Task.CompletedTask;

        public Task WriteAsync(ReeveReport message) => throw new HttpRequestException("The request was aborted.");

        public Task WriteAsync(ReeveReport message, CancellationToken cancellationToken) => WriteAsync(message);
    }
}
