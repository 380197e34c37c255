using System.Formats.Tar;
using System.Text.RegularExpressions;
using Crux.Launcher.Containers;

namespace Crux.Operations.Files;

/// <summary>A tar file from <c>docker save</c>, or with an OCI layout in it. It may be compressed with gzip or zstd.</summary>
internal static partial class ImageArchive
{
    /// <summary>Further entries are ignored.</summary>
    private const int MaxEntries = 10_000;

    [GeneratedRegex(@"^($|blobs($|/)|(index|manifest)\.json$|oci-layout$|repositories$|(sha256:)?[0-9a-f]{64})")]
    private static partial Regex ImageEntry { get; }

    /// <summary>Reads only as far as it needs to tell.</summary>
    public static bool Is(string path)
    {
        try
        {
            // A pipe has no length, and could be read only once.
            return new FileInfo(path) is { Exists: true, Length: > 0 }
                && Read(path)
                    .Select(entry => NameOf(entry.Name))
                    .TakeWhile(name => ImageEntry.IsMatch(name))
                    .Any(name => name.Length >= 64);
        }
        catch (Exception problem)
            when (problem
                    is InvalidDataException
                        or IOException
                        or UnauthorizedAccessException
                        or FormatException
                        or OverflowException
                        or NotSupportedException
            )
        {
            return false;
        }
    }

    /// <summary>Copies the files into <paramref name="folder"/> under numbers, and returns the path of each by its name in the archive.</summary>
    public static async Task<Dictionary<string, string>> ExtractAsync(
        string path,
        string folder,
        CancellationToken cancellationToken
    )
    {
        var (files, links, bytes) = (new Dictionary<string, string>(), new List<(string Name, string Target)>(), 0L);
        foreach (var (number, entry) in Read(path).Index())
        {
            if ((bytes += entry.Length) > LayerContent.MaxImageBytes)
                throw new InvalidDataException($"It holds more than {LayerContent.MaxImageBytes >> 30} GiB.");
            // Docker stores a repeated layer as a link.
            if (entry.EntryType is TarEntryType.SymbolicLink or TarEntryType.HardLink)
                links.Add(
                    (
                        NameOf(entry.Name),
                        NameOf(
                            entry.EntryType == TarEntryType.HardLink
                                ? entry.LinkName
                                : $"{entry.Name}/../{entry.LinkName}"
                        )
                    )
                );
            await using var copy = File.Create(files[NameOf(entry.Name)] = Path.Join(folder, $"{number}"));
            await (entry.DataStream ?? Stream.Null).CopyToAsync(copy, cancellationToken);
        }
        links.ForEach(link => files[link.Name] = files.GetValueOrDefault(link.Target, ""));
        return files;
    }

    /// <summary>A relative path without <c>.</c> and <c>..</c>.</summary>
    public static string NameOf(string name) => Path.GetFullPath("/" + name).Trim('/');

    private static IEnumerable<TarEntry> Read(string path)
    {
        using var file = File.OpenRead(path);
        if (!file.CanSeek)
            throw new InvalidDataException("It is a pipe. Save it to a file first.");
        using var reader = new TarReader(LayerContent.Decompress(file) ?? file);
        for (var count = 0; count < MaxEntries && reader.GetNextEntry() is { } entry; count++)
            yield return entry;
    }
}
