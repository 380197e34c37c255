using System.Text;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.WebUtilities;
using Microsoft.Extensions.Primitives;

namespace Crux.Ingress.Forwarding;

/// <summary>Puts an instance's answer into the response to the client. It does no IO.</summary>
internal static class ClientResponse
{
    public static void SetHead(HttpContext context, ResponseHead head)
    {
        var response = context.Response;
        response.StatusCode = head.Status;
        if (head.Reason != ReasonPhrases.GetReasonPhrase(head.Status) && Ascii.IsValid(head.Reason))
            context.Features.GetRequiredFeature<IHttpResponseFeature>().ReasonPhrase = head.Reason;
        foreach (var (name, value) in head.Headers)
            Add(response.Headers, name, value);
        if (MayHaveBody(head.Status) || head.Status == StatusCodes.Status304NotModified)
            response.ContentLength = head.Length;
    }

    /// <summary>Kestrel sends trailers only in HTTP/2.</summary>
    public static void SetTrailers(HttpContext context, List<(string Name, string Value)> trailers)
    {
        if (context.Features.Get<IHttpResponseTrailersFeature>()?.Trailers is not { IsReadOnly: false } sent)
            return;
        foreach (var (name, value) in trailers.Where(it => !HopHeaders.Contains(it.Name)))
            Add(sent, name, value);
    }

    public static bool MayHaveBody(int status) => status is >= 200 and not (204 or 205 or 304);

    // Append would drop an empty value.
    private static void Add(IHeaderDictionary headers, string name, string value) =>
        headers[name] = StringValues.Concat(headers[name], value);
}
