using Crux.Ingress;

namespace Crux.Operations.Ingress;

/// <summary>One line of <c>crux logs --access</c>.</summary>
[AnswerOf("logs", When = "with --access")]
public sealed record AccessJson(
    string At,
    string Node,
    string Client,
    string Method,
    string Host,
    string Path,
    int Status,
    double Milliseconds,
    string Service,
    string Instance
)
{
    public static AccessJson Of(AccessEntry entry) =>
        new(
            Words.At(entry.UnixMs),
            entry.Node,
            entry.Client,
            entry.Method,
            entry.Host,
            entry.Path,
            entry.Status,
            entry.Milliseconds,
            entry.Service,
            entry.Instance
        );
}
