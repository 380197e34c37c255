namespace Crux.Cli.Ingress;

/// <summary>One line of <c>crux logs --access</c>.</summary>
[AnswerOf("logs", When = "with --access")]
internal sealed record AccessJson(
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
);
