using System.Security.Cryptography;
using Crux.Contracts.Instances;
using Crux.Khan.Model;
using Crux.Launcher.Launching;
using Crux.Operations.Files;
using Crux.Operations.Services;
using Crux.Pastiche;
using Crux.Plumbing.Archives;
using Google.Protobuf;

namespace Crux.Operations.Lists;

/// <summary>The source of <c>files</c> lines that goes into pastiche: a large or private folder, one with something mounted in it, or a file.</summary>
internal sealed class FolderArchive
{
    private readonly SortedDictionary<string, ArtifactEntry> _entries = new(StringComparer.Ordinal);
    private readonly bool _isFile;

    /// <param name="places">What the services mount inside it.</param>
    /// <exception cref="IOException">The message says in sentences why it can't be used.</exception>
    public FolderArchive(string path, IEnumerable<InnerPlace> places)
    {
        _isFile = !Directory.Exists(path);
        if (_isFile)
            AddSingleFile(new FileInfo(path));
        else
            AddFolder(path);
        foreach (var place in places)
            MakeRoom(place);
    }

    /// <summary>Of the archive without its salt; empty until it is stored. It allows guessing, so it must never be sent.</summary>
    public ByteString ContentDigest { get; private set; } = ByteString.Empty;

    /// <summary>What a program has below one of its folders, by the path inside that.</summary>
    public static IEnumerable<InnerPlace> ListPlaces(ProgramSettings program, string folder, Func<string, bool> isFile)
    {
        var container = program.Container;
        string[] directories =
        [
            .. program.AllVolumes.Select(it => it.Path),
            .. container.Mounts.Select(it => it.Target),
            .. container.Tmpfs.Select(it => it.Path),
            .. container.FileFolders,
        ];
        return directories
            .Select(path => new InnerPlace(path, IsFile: false))
            .Concat(program.Folders.Select(it => new InnerPlace(it.Path, isFile(it.Source)) { IsShipped = true }))
            .Concat(
                program.Files.Select(it => new InnerPlace(it.Path, IsFile: true)
                {
                    IsShipped = true,
                    IsWithheld = it.Text is not null,
                })
            )
            .Where(it => it.Path.StartsWith($"{folder}/", StringComparison.Ordinal))
            .Select(it => it with { Path = it.Path[(folder.Length + 1)..] });
    }

    /// <param name="isPreview">Whether nothing is sent.</param>
    public async Task<FolderSpec> StoreAsync(
        PlacementClient client,
        ArchiveSalt salt,
        bool isPreview,
        CancellationToken cancellationToken
    )
    {
        using var progress = client.Session.StartProgress();
        using var upload = await Upload.OfOutputAsync(
            tar => PackAsync(salt, tar, cancellationToken),
            progress,
            cancellationToken
        );
        if (!isPreview)
            await upload.SendAsync(
                client.Session,
                client.Node,
                FileMarks.None,
                progress,
                cancellationToken,
                isPrivate: true
            );
        return new() { Archive = upload.Checksum.ToString(), IsFile = _isFile };
    }

    private async Task PackAsync(ArchiveSalt salt, Stream tar, CancellationToken cancellationToken)
    {
        await tar.WriteAsync(salt.ToHeader(), cancellationToken);
        using var hash = SHA256.Create();
        await using (var hashed = new CryptoStream(tar, hash, CryptoStreamMode.Write, leaveOpen: true))
            await ArtifactArchive.PackAsync(_entries.Values, hashed, cancellationToken);
        ContentDigest = ByteString.CopyFrom(hash.Hash);
    }

    private void AddSingleFile(FileInfo file)
    {
        if (!FileKinds.IsRegular(file.FullName))
            throw new IOException("It is a pipe, a socket or a device.");
        _entries[FolderRules.SingleFile] = new(FolderRules.SingleFile)
        {
            Source = file.FullName,
            SizeBytes = file.Length,
            IsExecutable = file.UnixFileMode.HasFlag(UnixFileMode.UserExecute),
        };
    }

    private void AddFolder(string path)
    {
        try
        {
            using var tree = ArtifactTree.Open(path, ArchiveLimits.Default, CancellationToken.None);
            foreach (var entry in tree.Entries)
                _entries[entry.Name] = entry;
        }
        catch (InvalidDataException problem)
        {
            throw new IOException(problem.Message, problem);
        }
    }

    // The copy is read-only, so it must have each mount point.
    private void MakeRoom(InnerPlace place)
    {
        if (_isFile)
            throw new IOException("It is a file, and the service has something below it.");
        for (
            var parent = Path.GetDirectoryName(place.Path)!;
            parent.Length > 0;
            parent = Path.GetDirectoryName(parent)!
        )
        {
            if (!_entries.TryAdd(parent, new(parent)) && _entries[parent] is not { Source: null, LinkTarget: null })
                throw new IOException($"The service has something below {parent}, which is no folder.");
        }
        var empty = new ArtifactEntry(place.Path) { Source = place.IsFile ? "/dev/null" : null };
        // Nodes store the archive unencrypted, so it must not have the file that a secret replaces.
        if (place.IsWithheld && _entries.GetValueOrDefault(place.Path) is not { Source: null, LinkTarget: null })
            _entries[place.Path] = empty;
        else
            _entries.TryAdd(place.Path, empty);
    }
}
