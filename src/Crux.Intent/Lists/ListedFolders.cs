using Crux.Contracts.Instances;
using Crux.Khan.Model;
using Google.Protobuf;

namespace Crux.Intent.Lists;

/// <summary>The folders of a statement's <c>files</c> lines.</summary>
public static class ListedFolders
{
    /// <summary>A folder with more entries gets only one line in a plan.</summary>
    private const int MaxDescribed = 32;

    /// <summary>Null if the list lacks one, or if one is damaged. Launchers check the entries.</summary>
    public static List<FolderSpec>? Read(ProgramSettings program, ListBody body)
    {
        List<FolderSpec> folders = [];
        foreach (var (path, source) in program.Folders)
        {
            if (!body.Folders.TryGetValue(source, out var bytes) || TryParse(bytes) is not { } stored)
                return null;
            folders.Add(
                new()
                {
                    Path = path,
                    Entries = { stored.Entries },
                    Archive = stored.Archive,
                    IsFile = stored.IsFile,
                }
            );
        }
        return folders;
    }

    /// <summary>The checksums of the archives that a list's folders are.</summary>
    public static IEnumerable<string> ArchivesOf(ListBody body)
    {
        foreach (var bytes in body.Folders.Values)
        {
            if (TryParse(bytes) is { Archive: { Length: > 0 } archive })
                yield return archive;
        }
    }

    /// <summary>Comment lines that change with the content.</summary>
    public static IEnumerable<string> Describe(FolderSpec folder, Func<IMessage, string> hashOf) =>
        folder.Archive.Length > 0 ? [$"# the folder {folder.Path} is {folder.Archive}"]
        : folder.Entries.Count <= MaxDescribed
            ? folder.Entries.Select(entry =>
                $"# {folder.Path}/{entry.Path} is {(entry.HasDirectory ? "a folder" : hashOf(entry))}"
            )
        : [$"# the {folder.Entries.Count} entries of {folder.Path} are {hashOf(folder)}"];

    private static FolderSpec? TryParse(ByteString bytes)
    {
        try
        {
            return FolderSpec.Parser.ParseFrom(bytes);
        }
        catch (InvalidProtocolBufferException)
        {
            return null;
        }
    }
}
