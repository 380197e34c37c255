using Crux.Compose.Reading;

namespace Crux.Compose.Translating;

/// <summary>Translates <c>depends_on</c>. A service whose completion another one waits for is a job.</summary>
internal sealed class OrderTranslator(IReadOnlyDictionary<string, Statement> statements)
{
    /// <summary>The service that a key names.</summary>
    public static Statement Find(IReadOnlyDictionary<string, Statement> statements, string name, Node at, string key) =>
        statements.GetValueOrDefault(name)
        ?? throw new ComposeException(
            at.Place,
            "unknown service",
            $"'{key}' names '{name}', which is no service of the project. Correct it, or turn its profile on."
        );

    public void Read(Statement statement) => statement.With("depends_on", dependencies =>
        {
            foreach (var name in dependencies.AsMap("depends_on").Keys)
                statement.Try(() => Read(statement, name, dependencies.Take(name) ?? dependencies.Map()));
        });

    private void Read(Statement statement, string name, Node dependency)
    {
        Array.ForEach(["condition", "required", "restart"], key => dependency.Take(key));
        if (!statements.ContainsKey(name) && dependency["required"]?.AsFlag("required") is false)
            return;
        var other = Find(statements, name, dependency, "depends_on");
        var condition = dependency["condition"]?.Text ?? "service_started";
        if (condition is not ("service_started" or "service_healthy" or "service_completed_successfully"))
            throw dependency.Wrong("condition", "service_started, service_healthy or service_completed_successfully");
        other.IsJob |= condition == "service_completed_successfully";
        if (dependency["restart"]?.AsFlag("restart") is true)
            statement.Note(
                dependency,
                "depends_on.restart",
                $"It is not restarted when '{name}' is. Its new connections reach the new instance."
            );
        if (other.Count != 0)
            statement.After.Add(other);
        if (condition == "service_healthy")
            statement.NeedsHealthy.Add(other);
    }
}
