using System.Threading.Channels;
using Grpc.AspNetCore.HealthChecks;
using Grpc.AspNetCore.Server;
using Grpc.Core;
using Grpc.Core.Interceptors;
using Grpc.Health.V1;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.Options;

namespace Crux.Client.Hosting;

/// <summary>
/// Completes gRPC's own <c>grpc.health.v1</c>: every served service and instance is known by name, and a service that drains or
/// reports itself unhealthy is NOT_SERVING at once.
/// </summary>
internal sealed class HealthInterceptor(
    ServingState state,
    EndpointDataSource endpoints,
    IOptions<GrpcHealthChecksOptions> options
) : Interceptor
{
    private static readonly HealthCheckResponse NotServing = new()
    {
        Status = HealthCheckResponse.Types.ServingStatus.NotServing,
    };

    public override Task<TResponse> UnaryServerHandler<TRequest, TResponse>(
        TRequest request,
        ServerCallContext context,
        UnaryServerMethod<TRequest, TResponse> continuation
    ) =>
        request is HealthCheckRequest asked
        && continuation is UnaryServerMethod<HealthCheckRequest, HealthCheckResponse> check
            ? (Task<TResponse>)(object)CheckAsync(asked, context, check)
            : continuation(request, context);

    public override Task ServerStreamingServerHandler<TRequest, TResponse>(
        TRequest request,
        IServerStreamWriter<TResponse> responseStream,
        ServerCallContext context,
        ServerStreamingServerMethod<TRequest, TResponse> continuation
    ) =>
        request is HealthCheckRequest asked
        && continuation is ServerStreamingServerMethod<HealthCheckRequest, HealthCheckResponse> watch
            ? WatchAsync(asked, (IServerStreamWriter<HealthCheckResponse>)responseStream, context, watch)
            : continuation(request, responseStream, context);

    private async Task<HealthCheckResponse> CheckAsync(
        HealthCheckRequest request,
        ServerCallContext context,
        UnaryServerMethod<HealthCheckRequest, HealthCheckResponse> check
    ) => Correct(await check(Resolve(request), context));

    private async Task WatchAsync(
        HealthCheckRequest request,
        IServerStreamWriter<HealthCheckResponse> responses,
        ServerCallContext context,
        ServerStreamingServerMethod<HealthCheckRequest, HealthCheckResponse> watch
    )
    {
        var latest = new LatestResponse();
        state.Changed += latest.Wake;
        var watching = FeedAsync();
        try
        {
            HealthCheckResponse? sent = null;
            await foreach (var response in latest.ReadAllAsync())
            {
                if (Correct(response) is var corrected && !corrected.Equals(sent))
                    await responses.WriteAsync(sent = corrected);
            }
        }
        finally
        {
            state.Changed -= latest.Wake;
            await watching;
        }

        async Task FeedAsync()
        {
            try
            {
                await watch(Resolve(request), latest, context);
            }
            finally
            {
                latest.Complete();
            }
        }
    }

    private HealthCheckResponse Correct(HealthCheckResponse response) =>
        state.IsDown && response.Status != HealthCheckResponse.Types.ServingStatus.ServiceUnknown
            ? NotServing
            : response;

    // A served name has the health of the whole process, unless the application mapped checks to it.
    private HealthCheckRequest Resolve(HealthCheckRequest request) =>
        request.Service.Length > 0
        && !options.Value.Services.Any(mapping => mapping.Name == request.Service)
        && IsServed(request.Service)
            ? new()
            : request;

    private bool IsServed(string name) =>
        endpoints.Endpoints.Any(endpoint =>
            endpoint.Metadata.GetMetadata<InstanceName>() is { } instance
            && (
                instance.ToString() == name
                || endpoint.Metadata.GetMetadata<GrpcMethodMetadata>()?.Method.ServiceName == name
            )
        );

    /// <summary>Keeps the newest response of the inner watch, and yields it again on every wake.</summary>
    private sealed class LatestResponse : IServerStreamWriter<HealthCheckResponse>
    {
        private readonly Channel<bool> _wakes = Channel.CreateBounded<bool>(1);
        private volatile HealthCheckResponse? _response;

        public WriteOptions? WriteOptions { get; set; }

        public Task WriteAsync(HealthCheckResponse message)
        {
            _response = message;
            Wake();
            return Task.CompletedTask;
        }

        public Task WriteAsync(HealthCheckResponse message, CancellationToken cancellationToken) => WriteAsync(message);

        public void Wake() => _wakes.Writer.TryWrite(true);

        public void Complete() => _wakes.Writer.TryComplete();

        public IAsyncEnumerable<HealthCheckResponse> ReadAllAsync() =>
            _wakes.Reader.ReadAllAsync().Select(_ => _response).OfType<HealthCheckResponse>();
    }
}
