using System.Diagnostics;
using System.Diagnostics.Metrics;
using System.Text.Json;
using Crux.Node.Systems;
using Grpc.Core;
using Grpc.Core.Interceptors;

namespace Crux.Monitoring.Telemetry;

/// <summary>A span and a duration for each unary call of an operator or a local process. Calls between nodes are mostly heartbeats, and are left out.</summary>
internal sealed class CallTelemetry : Interceptor
{
    public const string Name = "Crux.Rpc";

    private static readonly ActivitySource Source = new(Name);

    private static readonly Histogram<double> Durations = new Meter(Name).CreateHistogram(
        "rpc.server.call.duration",
        "s",
        "Duration of unary calls from operators and local processes.",
        tags: null,
        new InstrumentAdvice<double>
        {
            HistogramBucketBoundaries = [0.005, 0.01, 0.025, 0.05, 0.075, 0.1, 0.25, 0.5, 0.75, 1, 2.5, 5, 7.5, 10],
        }
    );

    public override Task<TResponse> UnaryServerHandler<TRequest, TResponse>(
        TRequest request,
        ServerCallContext context,
        UnaryServerMethod<TRequest, TResponse> continuation
    ) =>
        PeerCaller.IsNode(context)
            ? continuation(request, context)
            : MeasureAsync(context, () => continuation(request, context));

    private static async Task<T> MeasureAsync<T>(ServerCallContext context, Func<Task<T>> call)
    {
        var http = context.GetHttpContext();
        var method = Microsoft
            .AspNetCore.Http.EndpointHttpContextExtensions.GetEndpoint(http)!
            .Metadata.GetRequiredMetadata<Grpc.AspNetCore.Server.GrpcMethodMetadata>()
            .Method.FullName.TrimStart('/');
        // The web server's own activity is not exported, so it can't be the parent.
        Activity.Current = null;
        using var span = Source.StartActivity(
            method,
            ActivityKind.Server,
            ActivityContext.TryParse(http.Request.Headers.TraceParent, null, isRemote: true, out var parent)
                ? parent
                : default
        );
        var (began, code) = (Stopwatch.GetTimestamp(), StatusCode.OK);
        try
        {
            return await call();
        }
        catch (Exception problem)
        {
            code =
                problem is OperationCanceledException
                    ? StatusCode.Cancelled
                    : (problem as RpcException)?.StatusCode ?? StatusCode.Unknown;
            span?.SetStatus(
                code
                    is StatusCode.Unknown
                        or StatusCode.Internal
                        or StatusCode.Unavailable
                        or StatusCode.DeadlineExceeded
                    ? ActivityStatusCode.Error
                    : ActivityStatusCode.Unset
            );
            throw;
        }
        finally
        {
            var tags = new TagList
            {
                { "rpc.system.name", "grpc" },
                { "rpc.method", method },
                { "rpc.response.status_code", JsonNamingPolicy.SnakeCaseUpper.ConvertName(code.ToString()) },
            };
            Durations.Record(Stopwatch.GetElapsedTime(began).TotalSeconds, tags);
            foreach (var (key, value) in tags)
                span?.SetTag(key, value);
        }
    }
}
