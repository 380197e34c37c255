using Crux.Contracts.Instances;
using Crux.Khan.Model;
using Google.Protobuf;

namespace Crux.Intent.Lists;

/// <summary>The folders of a statement's <c>files</c> lines.</summary>
internal static class ListedFolders
{
    /// <summary>A folder with more entries gets only one line in a plan.</summary>
    private const int MaxDescribed = 32;

    /// <summary>Null if the list lacks one, or if one is damaged. Launchers check the entries.</summary>
    public static List<FolderSpec>? Read(ProgramSettings program, ListBody body)
    {
        if (!program.Folders.All(line => body.Folders.ContainsKey(line.Source)))
            return null;
        try
        {
            return
            [
                .. program.Folders.Select(line => new FolderSpec
                {
                    Path = line.Path,
                    Entries = { EntriesOf(line.Source) },
                }),
            ];
        }
        catch (InvalidProtocolBufferException)
        {
            return null;
        }

        IEnumerable<FolderEntry> EntriesOf(string source) => FolderSpec.Parser.ParseFrom(body.Folders[source]).Entries;
    }

    /// <summary>Comment lines that change with the content.</summary>
    public static IEnumerable<string> Describe(FolderSpec folder, Func<IMessage, string> hashOf) =>
        folder.Entries.Count <= MaxDescribed
            ? folder.Entries.Select(entry =>
                $"# {folder.Path}/{entry.Path} is {(entry.HasDirectory ? "a folder" : hashOf(entry))}"
            )
            : [$"# the {folder.Entries.Count} entries of {folder.Path} are {hashOf(folder)}"];
}
