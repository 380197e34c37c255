using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.ResponseCompression;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;

namespace Crux.Ingress.Policies;

/// <summary>The <c>compress</c> of a route: Brotli or gzip, for answers that are text and not compressed yet.</summary>
/// <remarks>Thread-safe.</remarks>
internal sealed class Compression : ResponseCompressionProvider
{
    /// <summary>A shorter body fits into one packet anyway.</summary>
    private const int MinBytes = 1_024;

    private static readonly Compression Shared = new();

    private Compression()
        : base(new ServiceCollection().AddLogging().BuildServiceProvider(), Options.Create(CreateOptions())) { }

    public static Task RunAsync(HttpContext context, RequestDelegate respond) =>
        new ResponseCompressionMiddleware(inner => RespondAsync(inner, respond), Shared).Invoke(context);

    public override bool ShouldCompressResponse(HttpContext context)
    {
        var response = context.Response;
        var hasBody = response.StatusCode is >= StatusCodes.Status200OK and not (204 or 304);
        var isForbidden = response
            .Headers.CacheControl.ToString()
            .Contains("no-transform", StringComparison.OrdinalIgnoreCase);
        if (!hasBody || isForbidden || response.ContentLength < MinBytes || !base.ShouldCompressResponse(context))
            return false;
        // A strong tag promises the same bytes, as a resumed download needs them.
        if (response.Headers.ETag is [['"', ..] tag] && GetCompressionProvider(context) is not null)
            response.Headers.ETag = $"W/{tag}";
        return true;
    }

    // Otherwise the compressor would hold a part of a streamed answer until more comes.
    private static Task RespondAsync(HttpContext context, RequestDelegate respond)
    {
        context.Features.GetRequiredFeature<IHttpResponseBodyFeature>().DisableBuffering();
        return respond(context);
    }

    private static ResponseCompressionOptions CreateOptions() =>
        new()
        {
            EnableForHttps = true,
            MimeTypes =
            [
                .. ResponseCompressionDefaults.MimeTypes,
                "text/*",
                "image/svg+xml",
                "application/atom+xml",
                "application/rss+xml",
                "application/xhtml+xml",
                "application/ld+json",
                "application/manifest+json",
                "application/problem+json",
            ],
            ExcludedMimeTypes = ["text/event-stream"],
            Providers =
            {
                new BrotliCompressionProvider(new BrotliCompressionProviderOptions()),
                new GzipCompressionProvider(new GzipCompressionProviderOptions()),
            },
        };
}
