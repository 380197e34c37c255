using System.Text;
using Crux.Khan.Model;
using Crux.Khan.Syntax;

namespace Crux.Khan;

/// <summary>The template of a <c>file</c> line, or the mistakes in its text.</summary>
/// <param name="Services">The services whose addresses it lists.</param>
public sealed record FileTemplate(TemplateText Text, IReadOnlyList<string> Services, IReadOnlyList<KhanError> Errors)
{
    private const string Escape = "Write $${ for a literal ${.";

    /// <summary>The content of a line.</summary>
    /// <param name="source">The text of the file that the line names, if it names one.</param>
    public static FileTemplate Of(FileLine line, string source, Service owner) =>
        line.Text is not null ? new(line.Text, [], [])
        : line.IsVerbatim ? new(new([(source, false)]), [], [])
        : Read(source, owner);

    /// <summary>Parses a template for one statement. Never throws for bad text.</summary>
    public static FileTemplate Read(string text, Service owner)
    {
        var (parts, services, errors, literal) = (
            new List<(string Text, bool IsVariable)>(),
            new SortedSet<string>(StringComparer.Ordinal),
            new List<KhanError>(),
            new StringBuilder()
        );
        foreach (var (index, line) in text.Split('\n').Index().TakeWhile(_ => errors.Count < KhanList.MaxErrors))
        {
            try
            {
                literal.Append(index > 0 ? "\n" : "");
                ReadLine(line, index + 1);
            }
            catch (SyntaxException error)
            {
                errors.Add(new(error.At.Line, error.At.Column, error.At.Text.Length, error.Message, error.Suggestion));
            }
        }
        return new(
            new([.. parts.Append((Text: literal.ToString(), false)).Where(part => part.Text.Length > 0)]),
            [.. services],
            errors
        );

        void ReadLine(string line, int number)
        {
            var (at, repeated) = (0, default(string));
            while (line.IndexOf("${", at, StringComparison.Ordinal) is >= 0 and var start)
            {
                literal.Append(line, at, start - at);
                if (start > at && line[start - 1] == '$')
                {
                    literal.Append('{');
                    at = start + 2;
                    continue;
                }
                if ((at = line.IndexOf('}', start) + 1) == 0)
                    throw new SyntaxException(
                        new(TokenKind.Word, "${", number, start + 1),
                        "This variable has no closing brace.",
                        $"End it with }}. {Escape}"
                    );
                var place = new Token(TokenKind.Word, line[start..at], number, start + 1);
                if (Check(place, owner, ref repeated) is { } service)
                    services.Add(service);
                parts.AddRange([(literal.ToString(), false), (place.Text[2..^1], true)]);
                literal.Clear();
            }
            literal.Append(line, at, line.Length - at);
        }
    }

    // Returns the service whose addresses the variable stands for, if any.
    private static string? Check(Token place, Service owner, ref string? repeated)
    {
        var (name, words) = (place.Text[2..^1], place.Text[2..^1].Split('.'));
        if (
            words is ["each" or "all", _] or ["each", _, "host" or "port"]
            && Selector.TryParse(words[1], out _, out _)
            && NameRules.Holds(words[1])
        )
        {
            return words[0] == "all" || (repeated ??= words[1]) == words[1]
                ? words[1]
                : throw new SyntaxException(
                    place,
                    $"This line is already repeated for each instance of {repeated}.",
                    $"Put {words[1]} on a line of its own."
                );
        }
        string[] known =
        [
            .. ValueParser.Variables,
            .. owner.Program.Ports.Select(port => $"port.{port.Name}"),
            .. owner.Program.AllVolumes.Select(volume => $"volume.{volume.Name}"),
        ];
        if (words is ["manifest" or "secret", _, ..])
        {
            _ = ValueParser.KeyOf(name, place);
        }
        else if (!known.Contains(name))
        {
            throw new SyntaxException(
                place,
                $"'{owner.Name}' has no variable {place.Quoted}.",
                Spelling.Closest(name, known) is { } meant
                    ? $"Did you mean '${{{meant}}}'?"
                    : $"It has {string.Join(", ", known)}, manifest.KEY, secret.KEY, each.API and all.API. {Escape}"
            );
        }
        return null;
    }
}
