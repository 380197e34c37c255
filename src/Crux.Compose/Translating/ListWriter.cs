using System.Text;

namespace Crux.Compose.Translating;

/// <summary>Writes the statements in the order of the Compose file, and remembers where each line comes from.</summary>
internal sealed class ListWriter
{
    private const int CommentWidth = 110;

    private readonly StringBuilder _text = new();

    /// <param name="volumes">The lines of the <c>volume</c> statements.</param>
    /// <param name="own">The lines of the statements that the project has written itself.</param>
    public ListWriter(
        ComposeProject project,
        ProjectRecord record,
        IReadOnlyList<(string Code, Place Place)> volumes,
        IEnumerable<Statement> statements,
        List<(string Line, Place Place)> own
    )
    {
        var start = new Place(project.File, 1);
        Comment(
            $"From {Path.GetFileName(project.File)}. Keep it in that folder as {Names.OfProject(project.Name)}.khan.",
            start,
            ""
        );
        foreach (var line in record.Lines)
            Write(line, start, "");
        if (project.Variables.Comment is { } variables)
            Write(variables, start, "");
        if (volumes.Count > 0)
            Write("", start, "");
        foreach (var (code, place) in volumes)
            Write(code, place, "");
        foreach (var statement in statements)
        {
            var place = statement.Service.Place;
            Write("", place, statement.Name);
            Write($"{HeadOf(statement)} {{", place, statement.Name);
            var isHeld = record.Held.Contains(statement.Api);
            foreach (var (line, comment, from) in statement.Lines)
            {
                var code = isHeld && statement.Revisions.TryGetValue(line, out var revision) ? revision.Earlier : line;
                if (line.Length == 0)
                    Comment(comment, from, statement.Name);
                else if (code.Length > 0)
                    Write(
                        comment.Length == 0 ? code : $"{code} # {MessageLog.Printable(comment)}",
                        from,
                        statement.Name
                    );
            }
            Write("}", place, statement.Name);
        }
        // Last, so that a block which they leave open takes in no line of a service.
        if (own.Count > 0)
            Write("", start, "");
        foreach (var (line, place) in own)
            Write(line, place, "");
        // For an error at the end of the text.
        Origins.Add((own.Count > 0 ? own[^1].Place : start, ""));
    }

    public string Text => _text.ToString();

    public List<(Place Place, string Service)> Origins { get; } = [];

    private static string HeadOf(Statement statement)
    {
        var where = string.Join(" and ", statement.Conditions.Distinct());
        // A check that Docker does not wait for may need this service in order to pass.
        var after = statement.After.Select(other =>
            other.IsJob || statement.NeedsHealthy.Contains(other) ? other.Api : $"{other.Api} at most 30s"
        );
        string[] parts =
        [
            statement.IsJob ? "once" : "run",
            statement.Api,
            statement.Count is null ? $"on {(where.Length > 0 ? where : "all")}"
            : statement.Count == 1 ? ""
            : $"x{statement.Count}",
            statement.Count is not null && where.Length > 0 ? $"where {where}" : "",
            statement.Main is { } main ? $"beside {main.Api}" : "",
            .. statement.Clauses,
            statement.After.Count > 0 ? $"after {string.Join(", ", after)}" : "",
        ];
        return string.Join(' ', parts.Where(part => part.Length > 0));
    }

    private void Comment(string text, Place place, string service)
    {
        var line = "#";
        foreach (var word in MessageLog.Printable(text).Split(' '))
        {
            if (line.Length > 1 && line.Length + word.Length > CommentWidth)
            {
                Write(line, place, service);
                line = "#";
            }
            line += $" {word}";
        }
        Write(line, place, service);
    }

    private void Write(string line, Place place, string service)
    {
        // Whatever a Compose file says stays within its line, so it can add no statement.
        if (line.AsSpan().ContainsAny('\n', '\r'))
            throw new InvalidOperationException("A line of a list holds a line break.");
        _text.Append(line).Append('\n');
        Origins.Add((place, service));
    }
}
