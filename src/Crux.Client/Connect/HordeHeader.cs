namespace Crux.Client.Connect;

/// <summary>Tells the node which horde this process is in.</summary>
internal sealed class HordeHeader(string horde, HttpMessageHandler inner) : DelegatingHandler(inner)
{
    public static HttpMessageHandler AddTo(HttpMessageHandler handler) =>
        Environment.GetEnvironmentVariable(HordeNames.Variable) is { Length: > 0 } horde
            ? new HordeHeader(Uri.EscapeDataString(horde), handler)
            : handler;

    protected override Task<HttpResponseMessage> SendAsync(
        HttpRequestMessage request,
        CancellationToken cancellationToken
    )
    {
        request.Headers.Add(HordeNames.Header, horde);
        return base.SendAsync(request, cancellationToken);
    }
}
