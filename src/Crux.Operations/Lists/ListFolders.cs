using System.Text;
using Crux.Intent;
using Crux.Khan;
using Crux.Khan.Model;
using Crux.Launcher.Launching;
using Google.Protobuf;

namespace Crux.Operations.Lists;

/// <summary>Reads the sources of a list's <c>files</c> lines, and decides which of them are signed with it and which become archives.</summary>
/// <param name="folder">That of the list.</param>
/// <param name="applied">Stands in for the folders that are missing.</param>
/// <param name="templates">They take their room first.</param>
internal sealed class ListFolders(string folder, KhanList list, ListBody applied, IDictionary<string, string> templates)
{
    private readonly ILookup<string, (Service Service, string Path)> _users = list
        .Services.SelectMany(service =>
            service.Program.Folders.Select(line => (line.Source, User: (service, line.Path)))
        )
        .ToLookup(it => it.Source, it => it.User);

    /// <summary>By their path in the list, in a fixed order.</summary>
    public SortedDictionary<string, ByteString> Inline { get; } = new(StringComparer.Ordinal);

    public SortedDictionary<string, FolderArchive> Archives { get; } = new(StringComparer.Ordinal);

    /// <param name="roomBytes">What the list has left for its templates and folders.</param>
    public List<KhanError> Read(int roomBytes)
    {
        List<KhanError> errors = [];
        roomBytes -= templates.Values.Sum(Encoding.UTF8.GetByteCount);
        // Those that can't be archives come first.
        foreach (var users in _users.OrderBy(MayBeArchive))
        {
            try
            {
                Read(users, roomBytes);
                roomBytes -= Inline.GetValueOrDefault(users.Key)?.Length ?? 0;
            }
            catch (IOException problem)
            {
                const string Advice =
                    "After 'from', name a folder of files, relative to the list. Only a container can have a large one, at an absolute path.";
                var text = $"The folder {Path.Join(folder, users.Key)} can't be copied. {problem.Message}";
                errors.Add(ListSurroundings.ErrorAt(users.First().Service, text, Advice));
            }
        }
        foreach (
            var service in list.Services.Where(it =>
                it.Program.Folders.Count > 0 && SizeOf(it) > FolderRules.MaxTotalBytes
            )
        )
        {
            var text =
                $"The folders and templates of '{service.Name}' are larger than {FolderRules.MaxTotalBytes >> 10} KiB together.";
            errors.Add(ListSurroundings.ErrorAt(service, text, "Put large files into the program or image."));
        }
        return errors;
    }

    /// <summary>Moves a folder from <see cref="Inline"/> to <see cref="Archives"/>. Returns false if it can't be an archive.</summary>
    public bool TryHide(string source)
    {
        if (!MayBeArchive(_users[source]) || !Path.Exists(Path.Join(folder, source)))
            return false;
        Inline.Remove(source);
        AddArchive(source, PlacesOf(source));
        return true;
    }

    private static bool MayBeArchive(IEnumerable<(Service Service, string Path)> users) =>
        users.All(it => it.Path[0] == '/');

    private static ByteString? TryReadInline(string path)
    {
        try
        {
            return FolderReader.Read(path).ToByteString();
        }
        catch (IOException)
        {
            // If its size was not the cause, the archive finds the fault too.
            return null;
        }
    }

    private void Read(IGrouping<string, (Service Service, string Path)> users, int roomBytes)
    {
        var source = users.Key;
        var path = Path.Join(folder, source);
        if (ListSurroundings.HasLink(folder, source))
            throw new IOException("It is behind a symbolic link.");
        if (!Path.Exists(path) && applied.Folders.TryGetValue(source, out var kept))
        {
            Inline[source] = kept;
            return;
        }
        var isPrivate = users.Any(it => it.Service.Program.PrivateSources.Contains(source));
        if (isPrivate && !MayBeArchive(users))
            throw new IOException("One line calls it private, and another has it at a relative path.");
        if (!Path.Exists(path) || !MayBeArchive(users))
        {
            Inline[source] = FolderReader.Read(path).ToByteString();
            return;
        }

        var places = PlacesOf(source);
        var inner = places.SelectMany(it => it).ToList();
        var hasPlaces = inner.TrueForAll(it => !it.IsShipped && Path.Exists(Path.Join(path, it.Path)));
        var fitBytes = users.Select(it => FolderRules.MaxTotalBytes - SizeOf(it.Service)).Append(roomBytes).Min();
        if (!isPrivate && hasPlaces && TryReadInline(path) is { } bytes && bytes.Length <= fitBytes)
        {
            Inline[source] = bytes;
            return;
        }
        AddArchive(source, places);
    }

    // For each line that names the folder: what its service has inside it.
    private List<List<InnerPlace>> PlacesOf(string source) =>
        [.. _users[source].Select(it => FolderArchive.ListPlaces(it.Service.Program, it.Path, IsFile).ToList())];

    private void AddArchive(string source, List<List<InnerPlace>> places)
    {
        var inner = places.SelectMany(it => it).Select(it => it with { IsWithheld = it.IsWithheld && AllReplace(it) });
        Archives[source] = new(Path.Join(folder, source), inner);

        // The services share one archive, so one that does not replace a file would find it empty.
        bool AllReplace(InnerPlace place) => places.TrueForAll(own => own.Exists(it => it.Path == place.Path));
    }

    private bool IsFile(string source) => File.Exists(Path.Join(folder, source));

    private int SizeOf(Service service) =>
        service.Program.Folders.Sum(line => Inline.GetValueOrDefault(line.Source)?.Length ?? 0)
        + service.Program.Files.Sum(line =>
            templates.TryGetValue(line.Source, out var text) ? Encoding.UTF8.GetByteCount(text) : 0
        );
}
