namespace Crux.Operations.S3;

/// <summary>The answer of <c>crux s3 endpoints</c>.</summary>
[AnswerOf("s3 endpoints")]
public sealed record S3EndpointsJson(IReadOnlyList<S3EndpointsJson.Endpoint> Endpoints)
{
    public sealed record Endpoint(string Node, string Url);
}
