using Crux.Node.Security;
using Crux.Picket.Containers;
using Crux.Picket.Linux;
using Crux.Picket.Protocol;
using Google.Protobuf;

namespace Crux.Picket.Launching;

/// <summary>The files of one instance. The instance owns only <see cref="Work"/>, <see cref="Temp"/> and its output pipe.</summary>
internal sealed class InstanceFolder(string root)
{
    public string Root => root;

    public string Work => Path.Combine(root, "work");

    public string Temp => Path.Combine(root, "tmp");

    public string Files => Path.Combine(root, "files");

    /// <summary>What one run of a container writes.</summary>
    public string Scratch => Path.Combine(root, "scratch");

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
            foreach (var entry in directory == Work && artifact is not null ? Directory.GetFileSystemEntries(artifact) : [])
                File.CreateSymbolicLink(Path.Combine(fresh, Path.GetFileName(entry)), entry);
            foreach (var file in spec.Start.Spec.Files.Where(file => directory == Work && file.Path[0] != '/'))
                InstanceFiles.Link(fresh, file.Path, spec.Start.Spec.Image ? ContainerPaths.Files : Files);
            if (spec.Start.Spec.Image)
                File.SetUnixFileMode(fresh, Modes.Open);
            if (ownUser)
                Libc.Demand(Libc.ChangeOwner(fresh, spec.User, spec.User), $"change the owner of {directory}");
            Directory.Move(fresh, directory);
        }
        WriteSpec(spec);
    }

    public void WriteSpec(StoredSpec spec) => DurableFile.Replace(SpecPath, spec.ToByteArray());

    /// <summary>Removes all that may hold a secret, from the disk and from <paramref name="stored"/>. No process of the instance may be running.</summary>
    public void Scrub(StoredSpec stored, Trash trash)
    {
        var spec = stored.Start.Spec;
        if (Directory.Exists(Files))
            Directory.Delete(Files, recursive: true);
        Array.ForEach(Directory.GetFiles(root, "*.tmp"), File.Delete);
        if (spec.Secrets.Count + spec.Files.Count > 0)
        {
            spec.Environment.Clear();
            spec.Files.Clear();
            spec.Secrets.Clear();
            WriteSpec(stored);
        }
        trash.Add(Scratch);
    }

    /// <summary>Replaces the state so that it survives a power loss.</summary>
    public void WriteResult(InstanceState state) => DurableFile.Replace(StatePath, state.ToByteArray());

    /// <summary>Null if the folder was never completed.</summary>
    /// <exception cref="IOException">The file is damaged or has a newer format.</exception>
    public StoredSpec? ReadSpec()
    {
        if (!DurableFile.IsThere(SpecPath))
            return null;
        var spec = StoredSpec.Parser.ParseFrom(File.ReadAllBytes(SpecPath));
        return spec is { Version: Wire.Version, Start.Spec: not null } ? spec : throw new IOException($"{SpecPath} is damaged or was written by a newer launcher.");
    }

    /// <summary>An empty state if there is none, or if a power loss damaged it.</summary>
    public InstanceState ReadState()
    {
        try
        {
            return InstanceState.Parser.ParseFrom(File.ReadAllBytes(StatePath));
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
        using (var file = new FileStream(temporary, new FileStreamOptions { Mode = FileMode.Create, Access = FileAccess.Write, UnixCreateMode = DurableFile.OwnerOnly }))
            state.WriteTo(file);
        File.Move(temporary, StatePath, overwrite: true);
    }

    /// <summary>Removes the folder. No process of the instance may be running.</summary>
    public void Delete()
    {
        if (!Directory.Exists(root))
            return;
        File.Delete(SpecPath);
        Directory.Delete(root, recursive: true);
    }
}
