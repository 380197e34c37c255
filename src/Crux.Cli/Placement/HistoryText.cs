using Crux.Cli.Text;
using Crux.Compose;
using Crux.Operations.History;
using Crux.Operations.Lists;
using Crux.Operations.Services;

namespace Crux.Cli.Placement;

/// <summary>Writes the revisions of a list to a terminal.</summary>
internal static class HistoryText
{
    /// <summary>An overview only counts further images, and further changed services.</summary>
    private const int MaxLines = 12;

    private const int ShortDigestLength = 19;

    public static void Write(Terminal terminal, HistoryJson history, bool isDetailed)
    {
        foreach (var (index, revision) in history.Revisions.Index())
        {
            if (index > 0)
                terminal.Out.WriteLine();
            terminal.Out.WriteLine(
                new Cell(HeadingOf(revision), revision.Failed ? Tone.Bad : Tone.Strong).For(terminal)
            );
            var images = revision.Images.Select(image => Describe(image, isDetailed)).ToList();
            var changes = (isDetailed ? ListLines(revision) : Summarize(revision)).ToList();
            foreach (var lines in new[] { images, changes })
            {
                var shown = isDetailed ? lines.Count : MaxLines;
                foreach (var line in lines.Take(shown))
                    terminal.Out.WriteLine("  " + new Cell(line).Text);
                if (lines.Count > shown)
                    terminal.Out.WriteLine(
                        $"  and {lines.Count - shown} more; see 'crux history {history.List} {revision.Number}'"
                    );
            }
        }
    }

    private static string HeadingOf(RevisionJson revision)
    {
        var cause = revision.RollbackTo is { } target ? $"rollback to {target}" : revision.Cause;
        string?[] parts =
        [
            revision.Signer.Length > 0 ? $"{cause} by {revision.Signer}" : cause,
            revision.At is null ? null : revision.At[..^5] + "Z",
            revision.Current ? "current" : null,
            revision.Failed ? "failed" : null,
        ];
        return $"Revision {revision.Number}: {string.Join(", ", parts.OfType<string>())}";
    }

    private static string Describe(RevisionImageJson image, bool isDetailed)
    {
        var sum = image.Digest ?? image.Id;
        var shown = isDetailed ? sum : sum[..Math.Min(sum.Length, ShortDigestLength)];
        var name = image.Digest is null ? $"{image.Image} (id {shown})" : $"{image.Image.Split('@')[0]}@{shown}";
        return $"runs {name} as {PlacementText.Names(image.Services)}";
    }

    private static IEnumerable<string> Summarize(RevisionJson revision)
    {
        foreach (
            var kind in revision.Changes.Where(it => it.Change != "changed").GroupBy(it => it.Change, it => it.Service)
        )
            yield return $"{kind.Key} {PlacementText.Names([.. kind])}";
        var subjects = revision
            .Changes.Where(change => change.Change == "changed")
            .SelectMany(change =>
                change
                    .After.Concat(change.Before)
                    .DefaultIfEmpty("order")
                    .Select(line => (change.Service, Subject: SubjectOf(line, change)))
            )
            .Concat(
                revision
                    .Settings.OrderBy(it => !ServiceSecret.IsShipped(it.Key))
                    .Select(it => (it.Service, Subject: SubjectOf(it)))
            );
        foreach (var service in subjects.Distinct().GroupBy(it => it.Service, it => it.Subject))
            yield return $"changed {service.Key}: {string.Join(", ", service)}";
    }

    private static string SubjectOf(ServiceSettingJson setting) =>
        setting.Kind != "secret" ? $"setting {setting.Key}"
        : ServiceSecret.IsShipped(setting.Key) ? "files"
        : $"secret {setting.Key}";

    // The comments are those with which a plan shows the checksums of the image and the files.
    private static string SubjectOf(string line, RevisionChangeJson change) =>
        line.Trim().Split(' ') switch
        {
            ["run" or "once" or "every", ..] => change
                .After.FirstOrDefault(it => it.StartsWith(line[..3], StringComparison.Ordinal))
                ?.TrimEnd('{', ' ')
                ?? line,
            ["#", _, "is", var sum] when sum.StartsWith("sha256:", StringComparison.Ordinal) => "image",
            ["#" or "file", ..] => "files",
            ["env" or "port", var name, ..] words => $"{words[0]} {name}",
            ["}"] => "settings",
            var words => words[0],
        };

    private static IEnumerable<string> ListLines(RevisionJson revision)
    {
        var changes = revision.Changes.ToLookup(change => change.Service);
        var settings = revision.Settings.ToLookup(setting => setting.Service);
        foreach (var service in changes.Select(it => it.Key).Union(settings.Select(it => it.Key)))
        {
            yield return service;
            var lines = changes[service]
                .SelectMany(it => it.Before.Select(line => $"- {line}").Concat(it.After.Select(line => $"+ {line}")));
            foreach (var line in lines.Concat(settings[service].Select(setting => $"~ {setting.Describe()}")))
                yield return $"  {line}";
        }
    }
}
