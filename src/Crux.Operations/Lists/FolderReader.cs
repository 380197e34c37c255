using Crux.Contracts.Instances;
using Crux.Launcher.Launching;
using Crux.Plumbing.Archives;
using Google.Protobuf;

namespace Crux.Operations.Lists;

/// <summary>Reads the folder of a <c>files</c> line. It follows no link, and stops at the first limit, so a huge tree is refused quickly.</summary>
internal sealed class FolderReader
{
    private readonly FolderSpec _folder = new();
    private int _entriesLeft = FolderRules.MaxEntries,
        _bytesLeft = FolderRules.MaxBytes;

    /// <summary>The entries in a fixed order, without owners and times, so that the same content gives the same bytes.</summary>
    /// <exception cref="IOException">The message says in sentences why the folder can't be used.</exception>
    public static FolderSpec Read(string path)
    {
        if (!Directory.Exists(path))
            throw new IOException(
                File.Exists(path) ? "It is a file, which needs a 'file' line." : "There is no such folder."
            );
        var reader = new FolderReader();
        try
        {
            reader.AddEntries(new DirectoryInfo(path), "");
        }
        catch (UnauthorizedAccessException denied)
        {
            throw new IOException(denied.Message, denied);
        }
        return FolderRules.FindProblem(reader._folder) is { } problem ? throw new IOException(problem) : reader._folder;
    }

    private void AddEntries(DirectoryInfo directory, string prefix)
    {
        var found = directory.EnumerateFileSystemInfos().Take(_entriesLeft + 1).ToList();
        if ((_entriesLeft -= found.Count) < 0)
            throw new IOException($"It has more than {FolderRules.MaxEntries} entries.");
        foreach (var info in found.OrderBy(it => it.Name, StringComparer.Ordinal))
        {
            if (NameText.FindProblem(info, prefix + info.Name) is { } problem)
                throw new IOException(problem);
            var entry = new FolderEntry { Path = prefix + info.Name };
            _folder.Entries.Add(entry);
            if (info.LinkTarget is { } target)
            {
                entry.Link = target;
            }
            else if (info is DirectoryInfo inner)
            {
                entry.Directory = true;
                AddEntries(inner, $"{entry.Path}/");
            }
            else
            {
                entry.Content = ReadContent(info.FullName, entry.Path);
                entry.Executable = info.UnixFileMode.HasFlag(UnixFileMode.UserExecute);
            }
        }
    }

    private ByteString ReadContent(string path, string name)
    {
        // Opening a pipe would wait for ever.
        if (!FileKinds.IsRegular(path))
            throw new IOException($"{name} is a pipe, a socket or a device.");
        using var file = File.OpenRead(path);
        if (file.Length > _bytesLeft)
            throw new IOException(
                $"With {name} it is larger than {FolderRules.MaxBytes >> 10} KiB. Put large files into the program or image."
            );
        var bytes = new byte[file.Length];
        file.ReadExactly(bytes);
        _bytesLeft -= bytes.Length;
        return UnsafeByteOperations.UnsafeWrap(bytes);
    }
}
