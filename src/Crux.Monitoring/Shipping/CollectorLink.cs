using System.Net;
using Google.Protobuf;
using Grpc.Core;
using Grpc.Net.Client;

namespace Crux.Monitoring.Shipping;

/// <summary>Sends batches to a collector. The URL and the headers may hold a password, so no failure names them.</summary>
internal sealed class CollectorLink(ShippingOptions options) : IDisposable
{
    private readonly HttpClient _http = new(
        new SocketsHttpHandler { AllowAutoRedirect = false, PooledConnectionLifetime = TimeSpan.FromMinutes(5) }
    );
    private GrpcChannel? _channel;

    /// <returns>A null failure if the collector has taken it. A final one is not mended by sending the same batch again.</returns>
    public async Task<(string? Failure, bool IsFinal)> SendAsync(
        ExportRequest batch,
        CancellationToken cancellationToken
    )
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        limit.CancelAfter(options.Timeout);
        try
        {
            return options.IsGrpc ? await CallAsync(batch, limit.Token) : await PostAsync(batch, limit.Token);
        }
        catch (RpcException problem) when (!cancellationToken.IsCancellationRequested)
        {
            return ($"gRPC says {problem.StatusCode}", problem.StatusCode == StatusCode.InvalidArgument);
        }
        catch (Exception problem) when (problem is ArgumentException or FormatException or InvalidOperationException)
        {
            return ("a header in OTEL_EXPORTER_OTLP_HEADERS is not valid", false);
        }
        catch (Exception problem)
            when (problem is HttpRequestException or OperationCanceledException
                && !cancellationToken.IsCancellationRequested
            )
        {
            return ("it does not answer", false);
        }
    }

    public void Dispose()
    {
        _channel?.Dispose();
        _http.Dispose();
    }

    private async Task<(string?, bool)> CallAsync(ExportRequest batch, CancellationToken cancellationToken)
    {
        _channel ??= GrpcChannel.ForAddress(
            options.Endpoint.GetLeftPart(UriPartial.Authority),
            new() { HttpClient = _http }
        );
        Metadata headers = [.. options.Headers.Select(it => new Metadata.Entry(it.Key, it.Value))];
        await new LogsService.LogsServiceClient(_channel).ExportAsync(
            batch,
            headers,
            cancellationToken: cancellationToken
        );
        return (null, false);
    }

    private async Task<(string?, bool)> PostAsync(ExportRequest batch, CancellationToken cancellationToken)
    {
        using var request = new HttpRequestMessage(HttpMethod.Post, options.Endpoint)
        {
            Content = new ByteArrayContent(batch.ToByteArray()),
        };
        request.Content.Headers.ContentType = new("application/x-protobuf");
        foreach (var (key, value) in options.Headers)
            request.Headers.Add(key, value);
        using var answer = await _http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, cancellationToken);
        var isFinal = answer.StatusCode is HttpStatusCode.BadRequest or HttpStatusCode.RequestEntityTooLarge;
        return (answer.IsSuccessStatusCode ? null : $"it answered {(int)answer.StatusCode}", isFinal);
    }
}
