using System.Collections.Concurrent;

namespace Crux.Launcher.Launching;

/// <summary>What is in those folders of volumes that are mounts of replicated file systems.</summary>
/// <remarks>Thread-safe. It answers from memory, because any read of such a folder waits while its copy is frozen.</remarks>
public sealed class MountedFolders
{
    private readonly ConcurrentDictionary<string, Entry> _entries = [];

    /// <summary>Null if the folder is a plain one.</summary>
    public Entry? Find(string owner) => _entries.GetValueOrDefault(owner);

    /// <summary>Has a folder count as mounted, and lists no volume in it.</summary>
    public void Reserve(string owner) => _entries.TryAdd(owner, new());

    /// <summary>Lists no more volumes in a folder that is about to be unmounted.</summary>
    public void Unlist(string owner)
    {
        while (Find(owner) is { } old && !_entries.TryUpdate(owner, new() { User = old.User }, old)) { }
    }

    /// <param name="content">The same folder, on the mount that also has <paramref name="trash"/>.</param>
    public void Add(string owner, string content, Trash trash) => _entries[owner] = Read(content, trash);

    /// <summary>Call it after a change of the folder.</summary>
    public void Reread(string owner)
    {
        if (Find(owner) is { Content: { } content, Trash: { } trash } old)
            _entries.TryUpdate(owner, Read(content, trash), old);
    }

    public void Remove(string owner) => _entries.TryRemove(owner, out _);

    private static Entry Read(string content, Trash trash) =>
        new()
        {
            Content = content,
            Trash = trash,
            Names = VolumeStore.NamesIn(content),
            User = VolumeUser.Read(content),
        };

    public sealed record Entry
    {
        /// <summary>Null while its volumes are not listed.</summary>
        public string? Content { get; init; }

        public Trash? Trash { get; init; }

        public IReadOnlyList<string> Names { get; init; } = [];

        public uint? User { get; init; }
    }
}
