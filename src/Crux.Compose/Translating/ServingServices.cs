using Crux.Khan.Syntax;

namespace Crux.Compose.Translating;

/// <summary>Finds the services that somebody calls: by a route, a port that their file declares, or a name that another service has.</summary>
/// <remarks>An image's <c>EXPOSE</c> does not count, because a worker often has the image of the web server.</remarks>
internal sealed class ServingServices(IReadOnlyCollection<Statement> statements)
{
    private readonly Dictionary<Statement, HashSet<string>> _mentions = statements.ToDictionary(
        statement => statement,
        statement => HostMentions.Find(statement).Keys.ToHashSet(StringComparer.OrdinalIgnoreCase)
    );

    public bool Contains(Statement statement)
    {
        var service = statement.Service;
        var hasPorts = service["ports"] is { Items.Count: > 0 } || service["expose"] is { Items.Count: > 0 };
        var hasLine = statement
            .Lines.Select(line => Lexer.Split(line.Code)[0])
            .Any(word => word.Is("route") || word.Is("port"));
        if (hasPorts || hasLine)
            return true;
        var names = NamesOf(statement);
        return statements.Any(other =>
            other != statement && (other.After.Contains(statement) || _mentions[other].Overlaps(names))
        );
    }

    private static List<string> NamesOf(Statement statement)
    {
        var service = statement.Service;
        var aliases = service["networks"]?.Fields?.Values.SelectMany(network => network["aliases"]?.Items ?? []) ?? [];
        var others = aliases.Append(service["container_name"]).Append(service["hostname"]);
        return [statement.Name, $"tasks.{statement.Name}", .. others.Select(name => name?.Text).OfType<string>()];
    }
}
