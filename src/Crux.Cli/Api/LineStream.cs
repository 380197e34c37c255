using System.Text;
using Microsoft.AspNetCore.Http;

namespace Crux.Cli.Api;

/// <summary>A response of JSON lines. It begins with its first line.</summary>
/// <remarks>Thread-safe.</remarks>
internal sealed class LineStream(HttpResponse response)
{
    public const string ContentType = "application/x-ndjson";

    private readonly Lock _gate = new();

    /// <param name="line">Null only begins the response.</param>
    // Operations write synchronously, so a slow reader holds one thread. The limit on streams bounds that.
    public void Write(string? line)
    {
        lock (_gate)
        {
            if (!response.HasStarted)
            {
                response.ContentType = ContentType;
                response.StartAsync().GetAwaiter().GetResult();
            }

            // An empty write would not send the headers.
            var sending = line is null
                ? response.BodyWriter.FlushAsync()
                : response.BodyWriter.WriteAsync(Encoding.UTF8.GetBytes(line + "\n"));
            sending.AsTask().GetAwaiter().GetResult();
        }
    }
}
