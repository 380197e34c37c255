using Crux.Launcher.Containers;
using Crux.Launcher.Protocol;
using Crux.Linux;
using Crux.Plumbing;
using Google.Protobuf;

namespace Crux.Launcher.Launching;

/// <summary>The files of one instance. The instance owns only <see cref="Work"/>, <see cref="Temp"/> and its output pipe.</summary>
public sealed class InstanceFolder(string root)
{
    /// <summary>The file "state" is filled to one block, so that it can be overwritten when the disk has no other.</summary>
    private const int StateBytes = 4096;

    // The padding's tag and length take 4 bytes if it has at least 128.
    private const int PaddingHeadBytes = 4,
        MaxUnpaddedBytes = StateBytes - PaddingHeadBytes - 128;

    public string Root => root;

    public string Work => Path.Combine(root, "work");

    public string Temp => Path.Combine(root, "tmp");

    public string Files => Path.Combine(root, "files");

    /// <summary>What a container and its runtime write.</summary>
    public string Scratch => Path.Combine(root, "scratch");

    /// <summary>What the runtime keeps of one run, which includes the environment.</summary>
    public string RuntimeState => Path.Combine(Scratch, "state");

    /// <summary>The folders into which the instance writes, without its volumes.</summary>
    public string[] Written => [Work, Temp, Scratch];

    private string SpecPath => Path.Combine(root, "spec");

    private string StatePath => Path.Combine(root, "state");

    /// <summary>Creates the folder. The spec is written last, and is on disk when this returns.</summary>
    /// <param name="artifact">The unpacked artifact, whose entries appear in the working directory as symbolic links.</param>
    public void Create(StoredSpec spec, string? artifact, bool ownUser)
    {
        Directory.CreateDirectory(root, Modes.Searchable);
        foreach (var directory in new[] { Work, Temp }.Where(directory => !Directory.Exists(directory)))
        {
            // Filled before the instance owns it: root never writes where an instance could have placed a link.
            var fresh = Directory.CreateDirectory($"{directory}.{Path.GetRandomFileName()}", Modes.Private).FullName;
            foreach (
                var entry in directory == Work && artifact is not null ? Directory.GetFileSystemEntries(artifact) : []
            )
                File.CreateSymbolicLink(Path.Combine(fresh, Path.GetFileName(entry)), entry);
            foreach (
                var path in InstanceFiles.PathsOf(spec.Start.Spec).Where(path => directory == Work && path[0] != '/')
            )
                InstanceFiles.Link(fresh, path, spec.Start.Spec.Image ? ContainerPaths.Files : Files);
            if (spec.Start.Spec.Image)
                File.SetUnixFileMode(fresh, Modes.Open);
            if (ownUser)
                Libc.Demand(Libc.ChangeOwner(fresh, spec.User, spec.User), $"change the owner of {directory}");
            Directory.Move(fresh, directory);
        }
        // After a reboot it is usually the same, and the disk may be full.
        if (!spec.Equals(ReadSpec()))
            WriteSpec(spec);
    }

    public void WriteSpec(StoredSpec spec) => DurableFile.Replace(SpecPath, spec.ToByteArray());

    /// <summary>Removes the launcher's copies of secrets, from the disk and from <paramref name="stored"/>. No process of the instance may be running.</summary>
    public void Scrub(StoredSpec stored, Trash trash)
    {
        var spec = stored.Start.Spec;
        if (Directory.Exists(Files))
            Directory.Delete(Files, recursive: true);
        Array.ForEach(Directory.GetFiles(root, "*.tmp"), File.Delete);
        if (spec.Secrets.Count + spec.Files.Count + spec.Folders.Count > 0)
        {
            foreach (var word in spec.Command.Concat(spec.Check?.Command ?? []))
                word.Parts.Clear();
            spec.Environment.Clear();
            spec.Files.Clear();
            spec.Folders.Clear();
            spec.Secrets.Clear();
            WriteSpec(stored);
        }
        trash.Add(RuntimeState);
    }

    /// <summary>Replaces the state so that it survives a power loss.</summary>
    public void WriteResult(InstanceState state)
    {
        try
        {
            DurableFile.Replace(StatePath, Padded(state));
        }
        catch (IOException) when (File.Exists(StatePath))
        {
            Overwrite(state, flush: true);
        }
    }

    /// <summary>Null if the folder was never completed.</summary>
    /// <exception cref="IOException">The file is damaged or has a newer format.</exception>
    public StoredSpec? ReadSpec()
    {
        if (!DurableFile.IsThere(SpecPath))
            return null;
        var spec = StoredSpec.Parser.ParseFrom(File.ReadAllBytes(SpecPath));
        return spec is { Version: Wire.Version, Start.Spec: not null }
            ? spec
            : throw new IOException($"{SpecPath} is damaged or was written by a newer launcher.");
    }

    /// <summary>An empty state if there is none, or if a power loss damaged it.</summary>
    public InstanceState ReadState()
    {
        try
        {
            var state = InstanceState.Parser.ParseFrom(File.ReadAllBytes(StatePath));
            state.Padding = ByteString.Empty;
            return state;
        }
        catch (Exception problem) when (problem is FileNotFoundException or InvalidProtocolBufferException)
        {
            return new();
        }
    }

    /// <summary>Replaces the state without fsync: it describes processes, and a power loss ends them too.</summary>
    public void WriteState(InstanceState state)
    {
        var temporary = StatePath + ".tmp";
        try
        {
            File.Delete(temporary);
            using (var file = Libc.Open(temporary, Libc.WriteOnly | Libc.Create))
                RandomAccess.Write(file, Padded(state), 0);
            File.Move(temporary, StatePath, overwrite: true);
        }
        catch (IOException) when (File.Exists(StatePath))
        {
            Overwrite(state, flush: false);
        }
    }

    /// <summary>The length of the launcher's own files in the folder whose names match; 0 if it is gone.</summary>
    public long BytesOf(string pattern)
    {
        try
        {
            return new DirectoryInfo(root).GetFiles(pattern).Sum(file => file.Length);
        }
        catch (IOException)
        {
            return 0;
        }
    }

    /// <summary>Removes the folder. No process of the instance may be running.</summary>
    public void Delete(Trash trash)
    {
        if (!Directory.Exists(root))
            return;
        File.Delete(SpecPath);
        try
        {
            Trash.Delete(root);
        }
        catch (IOException)
        {
            // The id may be started again, so what is left must not keep its place.
            trash.Add(root);
        }
    }

    private static byte[] Padded(InstanceState state) =>
        state.CalculateSize() is <= MaxUnpaddedBytes and var size
            ? new InstanceState(state)
            {
                Padding = ByteString.CopyFrom(new byte[StateBytes - PaddingHeadBytes - size]),
            }.ToByteArray()
            : state.ToByteArray();

    // For a full disk. One write of one block needs no new space, and a launcher that is killed leaves all of it or none.
    private void Overwrite(InstanceState state, bool flush)
    {
        var bytes = Padded(
            state.CalculateSize() <= MaxUnpaddedBytes ? state : new InstanceState(state) { LastOutput = "" }
        );
        if (bytes.Length != StateBytes)
            throw new IOException($"Can't write {StatePath}. Free some space on its disk.");
        using var file = Libc.Open(StatePath, Libc.WriteOnly);
        RandomAccess.Write(file, bytes, 0);
        RandomAccess.SetLength(file, StateBytes);
        if (flush)
            Libc.Flush(StatePath);
    }
}
