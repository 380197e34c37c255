namespace Crux.Cli.Api;

/// <summary>One operation of the API.</summary>
/// <param name="Path">Below <see cref="ApiRoutes.Prefix"/>, with at most one variable such as <c>{service}</c>.</param>
/// <param name="Verb">The command's words, or the view's name.</param>
/// <param name="Answer">The type of the answer or of each of its lines; null if only the command's help describes it.</param>
internal sealed record ApiRoute(
    string Method,
    string Path,
    string Verb,
    Type? Answer,
    RouteKind Kind = RouteKind.Command
)
{
    public string Summary { get; init; } = "";

    public IReadOnlyList<ApiParameter> Parameters { get; init; } = [];

    /// <summary>The type of each line, if <c>follow</c> makes it differ from <see cref="Answer"/>; or the other answer of a dry run.</summary>
    public Type? OtherAnswer { get; init; }

    /// <summary>The name of the path's variable; null if it has none.</summary>
    public string? Variable => Path.Split('/').FirstOrDefault(part => part.StartsWith('{'))?.Trim('{', '}');

    /// <summary>Whether its command always answers with lines.</summary>
    public bool IsAlwaysStream => Verb is "logs" or "watch" or "info watch" or "exec";

    public bool HasJsonBody => Kind is RouteKind.Command or RouteKind.List && Method is "POST" or "PUT";

    /// <summary>Null if the path is another route's; otherwise the variable's value, or empty.</summary>
    public string? Match(string path)
    {
        var (own, asked) = (Path.Split('/'), path.Split('/'));
        if (
            own.Length != asked.Length
            || own.Zip(asked).Any(it => it.First.StartsWith('{') ? it.Second.Length == 0 : it.First != it.Second)
        )
            return null;
        return own.Zip(asked).FirstOrDefault(it => it.First.StartsWith('{')).Second ?? "";
    }
}
