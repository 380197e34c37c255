using Crux.Compose.Reading;
using Crux.Khan.Syntax;

namespace Crux.Compose.Translating;

/// <summary>Fits a service to the <c>scale by</c> and <c>sleep</c> lines of its <c>x-crux</c>.</summary>
/// <remarks>Use it when all services have their lines.</remarks>
internal sealed class LoadTranslator(IReadOnlyCollection<Statement> statements)
{
    private readonly Dictionary<Statement, Dictionary<string, Node>> _mentions = [];

    public void Translate(Statement statement)
    {
        var sleep = FindLine(statement, "sleep");
        if (FindLine(statement, "scale") is { } scale)
            ReplaceReplicas(statement, scale, sleeps: sleep is not null);
        if (sleep is null)
            return;
        RefusePublishedPorts(statement);
        if (!RefuseCallers(statement, sleep) && statements.Count > 1)
            statement.Note(
                sleep,
                "sleep",
                $"Only a route wakes it, so the other services can't call it as '{statement.Name}'."
            );
        DropNames(statement);
    }

    private static Node? FindLine(Statement statement, string word) =>
        statement
            .Lines.Where(line => Lexer.Split(line.Code)[0].Is(word))
            .Select(line => new Node(line.Place))
            .FirstOrDefault();

    // Compose itself still needs 'replicas', so the file may keep it.
    private static void ReplaceReplicas(Statement statement, Node scale, bool sleeps)
    {
        if (statement.Count is not (> 1 and var replicas))
            return;
        statement.Count = 1;
        var hasMin = statement.Clauses.Exists(clause => Lexer.Split(clause).Exists(token => token.Is("min")));
        if (hasMin || sleeps)
        {
            statement.Note(scale, "replicas", $"It scales by load, so its count of {replicas} is ignored.");
            return;
        }
        statement.Clauses.Insert(0, $"min {replicas}");
        statement.Note(scale, "replicas", $"It scales by load, so its count of {replicas} is its 'min'.");
    }

    private static void RefusePublishedPorts(Statement statement)
    {
        for (var index = 0; index < statement.Lines.Count; index++)
        {
            var line = statement.Lines[index];
            if (!line.Code.StartsWith("port ", StringComparison.Ordinal))
                continue;
            if (line.Code.Split(" publish") is not [var unpublished, _])
                continue;
            statement.Refuse(
                new Node(line.Place),
                "sleep",
                "It can't sleep, because a connection to a published port would not wake it. "
                    + "Move the port from 'ports' to 'expose', and reach it through a route."
            );
            // Otherwise khan would say the same in its own words.
            statement.Lines[index] = line with { Code = unpublished };
        }
    }

    // Compose gives each service a name whether or not anybody calls it, and khan lets no service with a name sleep.
    private static void DropNames(Statement statement)
    {
        for (var index = 0; index < statement.Lines.Count; index++)
        {
            var line = statement.Lines[index];
            if (line.Code.Split(' ') is ["join", var network, "as", ..])
                statement.Lines[index] = line with { Code = $"join {network}" };
        }
    }

    private static IEnumerable<(string Network, List<string> Names)> JoinsOf(Statement statement) =>
        from line in statement.NetworkOwner.Lines
        where line.Code.StartsWith("join ", StringComparison.Ordinal)
        let words = line.Code.Split([' ', ',', '"'], StringSplitOptions.RemoveEmptyEntries)
        select (words.ElementAtOrDefault(1), words.Skip(3).ToList());

    // Returns whether there is one.
    private bool RefuseCallers(Statement sleeper, Node sleep)
    {
        var hasCaller = false;
        // A sidecar sleeps with its main service.
        foreach (var other in statements.Where(other => (other.Main ?? other) != sleeper && other != sleeper))
        {
            if (FindNeed(other, sleeper) is not { } need)
                continue;
            hasCaller = true;
            sleeper.Refuse(
                sleep,
                "sleep",
                $"It can't sleep, because '{other.Name}' {need}, and only a route wakes it. "
                    + $"Remove the 'sleep' line, or have '{other.Name}' call it only through its route."
            );
        }
        return hasCaller;
    }

    private string? FindNeed(Statement other, Statement sleeper)
    {
        var networks = JoinsOf(other).Select(join => join.Network).ToHashSet();
        var names = JoinsOf(sleeper).Where(join => networks.Contains(join.Network)).SelectMany(join => join.Names);
        if (!_mentions.TryGetValue(other, out var hosts))
            _mentions[other] = hosts = HostMentions.Find(other);
        if (names.FirstOrDefault(hosts.ContainsKey) is { } name)
        {
            var place = hosts[name].Place;
            return $"calls it as '{name}' ({Path.GetFileName(place.File)}:{place.Line})";
        }
        return other.After.Contains(sleeper) ? "has it in 'depends_on' or 'links'" : null;
    }
}
