using System.Text;
using Crux.Contracts.Instances;
using Crux.Launcher.Networks;
using Crux.Launcher.Protocol;
using Crux.Linux;

namespace Crux.Launcher.Launching;

/// <summary>The rendered files of one instance. They are in a folder that only the launcher can write, and the instance reaches them by symbolic links.</summary>
internal sealed class InstanceFiles(StoredSpec stored, InstanceFolder folder, Sandbox sandbox, bool ownUser)
{
    /// <summary>The paths at which the instance sees its files and folders.</summary>
    public static IEnumerable<string> PathsOf(InstanceSpec spec) =>
        spec.Files.Select(file => file.Path).Concat(spec.Folders.Select(copy => copy.Path));

    /// <summary>Links <paramref name="path"/> in a working directory that the instance does not own yet. A directory of the artifact on the way becomes one of links.</summary>
    public static void Link(string work, string path, string files)
    {
        var place = work;
        foreach (var part in path.Split('/')[..^1])
        {
            place = Path.Combine(place, part);
            var source = new FileInfo(place).LinkTarget;
            if (source is not null)
                File.Delete(place);
            Directory.CreateDirectory(place);
            foreach (var entry in Directory.Exists(source) ? Directory.GetFileSystemEntries(source) : [])
                File.CreateSymbolicLink(Path.Combine(place, Path.GetFileName(entry)), entry);
        }
        File.Delete(Path.Combine(work, path));
        File.CreateSymbolicLink(Path.Combine(work, path), Path.Combine(files, path));
    }

    /// <summary>Takes new addresses, templates or names of <c>uses</c> into the stored spec.</summary>
    /// <exception cref="InstanceRefusedException">The templates are not valid for this instance.</exception>
    public void Take(RenderCall call)
    {
        var (start, places) = (stored.Start.Clone(), stored.NamePlaces.Clone());
        if (call.Spec is { } next)
        {
            if (!next.Files.Select(file => file.Path).SequenceEqual(start.Spec.Files.Select(file => file.Path)))
                throw new InstanceRefusedException("The paths of a running instance's files can't change.");
            start.Spec.Files.Clear();
            start.Spec.Listed.Clear();
            start.Spec.MergeFrom(
                new InstanceSpec
                {
                    Files = { next.Files },
                    Listed = { next.Listed },
                    FilesDigest = next.FilesDigest,
                }
            );
            NamePlaces.Replace(start.Spec, next, places);
        }
        if (SpecRules.FindProblem(start.Spec) is { } problem)
            throw new InstanceRefusedException(problem);
        start.Addresses.MergeFrom(call.Addresses.Where(it => start.Spec.Listed.Contains(it.Key)).ToDictionary());
        stored.Start = start;
        stored.NamePlaces.Clear();
        stored.NamePlaces.Add(places);
    }

    /// <summary>Writes the folders and the files, before the first process starts.</summary>
    public void Create()
    {
        var spec = stored.Start.Spec;
        if (ownUser && !spec.Image && (spec.Folders.Count > 0 || spec.Files.Any(file => file.HasMode)))
        {
            // Whatever the modes inside say, other users of the machine read nothing.
            Directory.CreateDirectory(folder.Files, Modes.Private | UnixFileMode.GroupRead | UnixFileMode.GroupExecute);
            Libc.GiveTo(folder.Files, Libc.EffectiveUser(), stored.User);
        }
        // A container's mount is read-only. A process could change what it owns.
        foreach (var copy in spec.InlineFolders)
            FolderWriter.Write(
                copy,
                Path.Join(folder.Files, copy.Path),
                spec.Image ? stored.User : null,
                spec.Container is { LikeDocker: true } ? UnixFileMode.UserWrite : 0
            );
        Write();
    }

    /// <summary>Replaces the files that differ, each by a rename. Returns whether any did.</summary>
    public bool Write()
    {
        var renderer = new FileRenderer(sandbox.Commands.Values, stored.Start.Addresses);
        var changed = stored
            .Start.Spec.Files.Select(file =>
                (
                    Spec: file,
                    Path: Path.Join(folder.Files, file.Path),
                    Bytes: Encoding.UTF8.GetBytes(renderer.Render(file.Content))
                )
            )
            .Where(file => !HasContent(file.Path, file.Bytes))
            .ToList();
        var temporary = folder.Files + ".tmp";
        foreach (var (spec, path, bytes) in changed)
        {
            File.Delete(temporary);
            using (var file = Libc.Open(temporary, Libc.WriteOnly | Libc.Create))
                RandomAccess.Write(file, bytes, 0);
            var (user, group) = OwnerOf(spec);
            if (ownUser)
                Libc.GiveTo(temporary, user, group);
            // A container has many users, and nobody outside it can reach its folder.
            var usual =
                (bytes is [(byte)'#', (byte)'!', ..] ? Modes.Runnable : Modes.Readable)
                & (stored.Start.Spec.Image ? Modes.Open : Modes.Private);
            File.SetUnixFileMode(temporary, spec.HasMode ? (UnixFileMode)spec.Mode : usual);
            Directory.CreateDirectory(Path.GetDirectoryName(path)!);
            File.Move(temporary, path, overwrite: true);
        }
        return changed.Count > 0;
    }

    private (uint User, uint Group) OwnerOf(FileSpec file) =>
        file.Owner is { } named && !IsWithheld(file) ? (stored.User + named.User, stored.User + named.Group)
        : file.HasMode ? sandbox.Owner
        : (stored.User, stored.User);

    private bool IsWithheld(FileSpec file) =>
        file is { Readable: true, HasMode: true }
        && sandbox.ContainerUser?.MayRead(file.Owner, (UnixFileMode)file.Mode) is false;

    // The instance owns the file, so it may have locked it or made it huge.
    private static bool HasContent(string path, byte[] bytes)
    {
        using var file = File.Exists(path) ? Libc.Open(path, Libc.ReadOnly | Libc.NonBlocking) : null;
        var found = new byte[bytes.Length + 1];
        return file is not null && found.AsSpan(0, RandomAccess.Read(file, found, 0)).SequenceEqual(bytes);
    }
}
