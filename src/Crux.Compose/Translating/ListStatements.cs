using Crux.Compose.Reading;
using Crux.Khan;

namespace Crux.Compose.Translating;

/// <summary>Reads the top-level <c>x-crux</c>: statements of khan, which are added to the list as they are.</summary>
internal static class ListStatements
{
    /// <summary>Their lines, each with the place of its item. Khan checks them with the whole list.</summary>
    public static List<(string Line, Place Place)> Read(ComposeProject project)
    {
        List<(string, Place)> lines = [];
        if (project.Root["x-crux"] is not { } value)
            return lines;
        project.Log.Try("", () =>
        {
            var items = LongForms.ListOf(value).Items;
            if (items?.TrueForAll(item => item.Text is not null) != true)
                throw value.Wrong("x-crux", "a statement of khan, such as 'ingress on all', or a list of them");
            items.ForEach(new OuterValues(project).CheckStatement);
            var texts = items.ConvertAll(item => (Text: item.AsPlain("x-crux").Trim(), item.Place));
            if (texts.Sum(it => (long)it.Text.Length) > KhanText.MaxBytes)
                throw ComposeException.TooLarge(
                    value.Place,
                    $"A list has at most {KhanText.MaxBytes >> 10} KiB. Split it."
                );
            foreach (var (text, place) in texts)
                lines.AddRange(text.ReplaceLineEndings("\n").Split('\n').Select(line => (line, place)));
        });
        return lines;
    }

    /// <summary>Removes the line about the copies of all volumes, which is no statement. Null if there is none.</summary>
    public static CopyWords? TakeCopies(List<(string Line, Place Place)> lines, MessageLog log)
    {
        var found = lines.FindAll(it => CopyWords.Begin(it.Line));
        lines.RemoveAll(it => CopyWords.Begin(it.Line));
        CopyWords? words = null;
        foreach (var (line, place) in found)
            log.Try("", () =>
                words =
                    words is null && CopyWords.Read(line.Trim(), place) is { IsOnlySize: false } read
                        ? read
                        : throw new ComposeException(
                            place,
                            "copies",
                            "The top-level 'x-crux' takes one item such as 'copies 2 size 10GiB', for all volumes. Put other sizes on the volumes."
                        )
            );
        return words;
    }
}
