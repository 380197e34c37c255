using System.Net;
using Crux.Contracts.Files;
using Crux.Operations.Files;

namespace Crux.Operations.Registries;

/// <summary>Asks which manifest a tag names. It sends HEAD, which skopeo can't, and which Docker Hub does not count as a pull.</summary>
internal sealed class TagLookup
{
    private readonly Lazy<RegistriesConf?> _conf = new(() => ContainerFiles.ReadConf());

    /// <summary>Asks the mirrors, and then the registry. Only a cancellation throws.</summary>
    public async Task<TagAnswer> AskAsync(ImageReference tag, CancellationToken cancellationToken)
    {
        TagAnswer answer = new TagAnswer.Unclear();
        var isAnyUnclear = false;
        foreach (var source in _conf.Value?.SourcesOf(tag) ?? [])
        {
            answer = await AskAsync(source, cancellationToken);
            if (answer is TagAnswer.Found)
                return answer;
            isAnyUnclear |= answer is TagAnswer.Unclear;
        }
        // skopeo may get an answer from a mirror that gave none here.
        return isAnyUnclear ? new TagAnswer.Unclear() : answer;
    }

    private static async Task<TagAnswer> AskAsync(ImageSource source, CancellationToken cancellationToken)
    {
        // Plain HTTP comes first only where nobody can listen in. It saves loading TLS.
        string[] schemes =
            !source.IsInsecure ? ["https"]
            : source.Reference.IsOnLoopback ? ["http", "https"]
            : ["https", "http"];
        var answer = await AskAsync(source, schemes[0], cancellationToken);
        return answer is TagAnswer.Unclear && schemes is [_, var other]
            ? await AskAsync(source, other, cancellationToken)
            : answer;
    }

    private static async Task<TagAnswer> AskAsync(
        ImageSource source,
        string scheme,
        CancellationToken cancellationToken
    )
    {
        try
        {
            using var http = RegistryHttp.Open(source);
            using var response = await new ManifestHead(http, source, scheme).SendAsync(cancellationToken);
            return AnswerOf(response, source);
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            return new TagAnswer.Unavailable(
                $"The registry gave no answer within {SpanText.Brief(RegistryHttp.Timeout)}."
            );
        }
        catch (HttpRequestException problem) when (MeansOutage(problem, source))
        {
            return new TagAnswer.Unavailable($"The registry can't be reached: {problem.Message.TrimEnd('.')}.");
        }
        catch (Exception) when (!cancellationToken.IsCancellationRequested)
        {
            // This is only a shortcut, so no certificate, login or answer that it can't read may end the command.
            // The exception is not shown, because it may quote a login.
            return new TagAnswer.Unclear();
        }
    }

    // A proxy that fails may be one that skopeo goes around, and an insecure registry may listen only on port 80.
    private static bool MeansOutage(HttpRequestException problem, ImageSource source) =>
        problem.HttpRequestError is HttpRequestError.ConnectionError or HttpRequestError.NameResolutionError
        && !RegistryHttp.HasProxy(source.Reference)
        && (!source.IsInsecure || source.Reference.Host.Contains(':', StringComparison.Ordinal));

    private static TagAnswer AnswerOf(HttpResponseMessage response, ImageSource source)
    {
        var digest = response.Headers.TryGetValues("Docker-Content-Digest", out var values) ? values.First() : "";
        return response.StatusCode switch
        {
            HttpStatusCode.OK when Checksum.TryParse(digest, out var checksum, out _) => new TagAnswer.Found(
                checksum.ToString()
            ),
            HttpStatusCode.TooManyRequests => new TagAnswer.Unavailable(RegistryUnavailableException.RateLimit),
            >= HttpStatusCode.InternalServerError
            and not HttpStatusCode.NotImplemented when !RegistryHttp.HasProxy(source.Reference) =>
                new TagAnswer.Unavailable($"The registry answers with the error {(int)response.StatusCode}."),
            _ => new TagAnswer.Unclear(),
        };
    }
}
