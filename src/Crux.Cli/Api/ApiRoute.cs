using Crux.Cli.Running;

namespace Crux.Cli.Api;

/// <summary>One operation of the API.</summary>
/// <param name="Path">Below <see cref="ApiRoutes.Prefix"/>, with at most one variable such as <c>{service}</c>.</param>
/// <param name="Verb">The command's words, or the view's name.</param>
/// <param name="Command">It has the parameters, and the binding to the operation.</param>
internal sealed record ApiRoute(string Method, string Path, string Verb, TaughtCommand Command, RouteKind Kind)
{
    public const string ArchiveType = "application/x-tar";

    public string Summary { get; init; } = Command.Description ?? "";

    public IReadOnlyList<ApiParameter> Parameters { get; init; } = [];

    /// <summary>The name of the path's variable; null if it has none.</summary>
    public string? Variable => Path.Split('/').FirstOrDefault(part => part.StartsWith('{'))?.Trim('{', '}');

    public IReadOnlyList<AnswerForm> Forms => Command.Binding!.Forms;

    public bool HasJsonBody => Kind is RouteKind.Command or RouteKind.List && Method is "POST" or "PUT";

    /// <summary>Whether the answer to a request is lines.</summary>
    public bool IsStream(RequestValues values) =>
        Forms.All(form => form.IsStream) || values.IsSet("follow") || values.IsSet("watch");
}
