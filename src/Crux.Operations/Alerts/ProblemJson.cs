using Crux.Monitoring.Alerts;

namespace Crux.Operations.Alerts;

/// <summary>Something that is wrong. The subject, the service and the list are null where it has none.</summary>
/// <param name="Critical">Something does not serve at all.</param>
public sealed record ProblemJson(
    string Kind,
    bool Critical,
    string? Subject,
    string? Service,
    string? List,
    string Text,
    string Advice
)
{
    public static ProblemJson Of(Problem it) =>
        new(it.Kind, it.Critical, OrNull(it.Subject), OrNull(it.Service), OrNull(it.List), it.Text, it.Advice);

    internal static string? OrNull(string text) => text.Length > 0 ? text : null;
}
