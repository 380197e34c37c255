using Crux.Contracts.Instances;
using Crux.Intent;
using Crux.Khan;
using Crux.Khan.Model;
using Crux.Operations.Files;
using Crux.Placement;

namespace Crux.Operations.Lists;

/// <summary>Reads and checks what a list names on the operator's machine: its templates, its folders and its time zones.</summary>
internal sealed class ListSurroundings
{
    private const string SecretLine = "file \"key.pem\" = \"${secret.key}\" mode 0600";

    private readonly List<KhanError> _errors = [];
    private readonly ListBody _applied;
    private readonly KhanList _list;
    private readonly string _path;
    private readonly string _folder;

    /// <param name="roomBytes">What the list has left for its templates and folders.</param>
    /// <param name="applied">Stands in for the templates and folders that are missing.</param>
    public ListSurroundings(string listPath, KhanList list, int roomBytes, ListBody? applied)
    {
        _applied = applied ?? new();
        _list = list;
        _path = listPath;
        _folder = Path.GetDirectoryName(listPath) ?? "";
        foreach (var service in list.Services.OrderBy(service => service.Line))
        {
            foreach (
                var file in service
                    .Program.Files.Where(file => file.Text is null)
                    .DistinctBy(file => (file.Source, file.IsVerbatim))
            )
                Read(service, _folder, file);
            if (
                (service.Schedule ?? service.Program.Snapshots.Schedule) is { Zone: var zone }
                && !TimeZoneInfo.TryFindSystemTimeZoneById(zone, out _)
            )
                _errors.Add(
                    ErrorAt(
                        service,
                        $"There is no time zone '{zone}' on this machine.",
                        "Write a name from /usr/share/zoneinfo, such as \"Europe/Berlin\", or install tzdata."
                    )
                );
        }
        Folders = new(_folder, list, _applied, Templates);
        _errors.AddRange(Folders.Read(roomBytes));
    }

    /// <summary>By their path in the list, in a fixed order.</summary>
    public SortedDictionary<string, string> Templates { get; } = new(StringComparer.Ordinal);

    public ListFolders Folders { get; }

    public IReadOnlyList<KhanError> Errors => _errors;

    public static KhanError ErrorAt(Service service, string message, string suggestion) =>
        new(service.Line, service.Column, service.Name.Length, message, suggestion);

    // Everybody with the role view can read an applied template, so a link in somebody's folder must not pull in a private file.
    public static bool HasLink(string folder, string source) =>
        source.Length > 0
        && (
            new FileInfo(Path.Join(folder, source)).LinkTarget is not null
            || HasLink(folder, Path.GetDirectoryName(source)!)
        );

    /// <summary>Keeps confidential files out of the list: a container's folder becomes an archive, and any other is an error.</summary>
    /// <param name="stored">The applied list. What that has already stays, because hiding it would replace instances and undo nothing.</param>
    public List<KhanError> HideConfidential(Session session, ListBody? stored)
    {
        var hasModes = !session.Caller.IsRemote;
        var files = new ConfidentialFiles(hasModes)
        {
            IsPrivacyUsual = new ConfidentialFiles(hasModes).IsPrivate(_path),
        };
        List<KhanError> errors = [];
        foreach (var (source, text) in Templates)
        {
            if (files.WhyOfTemplate(Path.Join(_folder, source), text) is not { } reason)
                continue;
            if (stored?.Templates.GetValueOrDefault(source) == text)
                WarnOfKnown(reason);
            else
                Refuse(_list.Services.First(it => it.Program.TemplateSources.Contains(source)), reason);
        }
        foreach (var (source, bytes) in Folders.Inline.ToList())
        {
            if (files.WhyOfFolder(Path.Join(_folder, source), FolderSpec.Parser.ParseFrom(bytes)) is not { } reason)
                continue;
            if (stored?.Folders.GetValueOrDefault(source) == bytes)
                WarnOfKnown(reason);
            else if (!Folders.TryHide(source))
                Refuse(_list.Services.First(it => it.Program.Folders.Any(line => line.Source == source)), reason);
        }
        return errors;

        void WarnOfKnown(string reason) =>
            session.Warn(
                $"The role view can read a file of the applied list, although {reason}. If it has a secret, replace that, and write it with a line such as: {SecretLine}"
            );

        void Refuse(Service service, string reason) =>
            errors.Add(
                ErrorAt(
                    service,
                    $"The role view could read a file of this list, although {reason}.",
                    $"If it has no secret, rename it or let all users read it. Otherwise store it with 'crux secret set', and write: {SecretLine}"
                )
            );
    }

    private void Read(Service service, string folder, FileLine file)
    {
        var source = file.Source;
        var path = Path.Join(folder, source);
        if (HasLink(folder, source))
            _errors.Add(
                ErrorAt(service, $"The template {path} is behind a symbolic link.", "Copy it into the list's folder.")
            );
        else if (
            !KhanFile.TryRead(path, out var text, out var problem, kind: "template")
            && (Path.Exists(path) || !_applied.Templates.TryGetValue(source, out text))
        )
            _errors.Add(
                ErrorAt(service, problem, "After 'from', write the path of a text file, relative to the list.")
            );
        else
            _errors.AddRange(
                FileTemplate
                    .Of(file, Templates[source] = text!, service)
                    .Errors.Select(error => error with { Template = (path, text!) })
            );
    }
}
