using Crux.Launcher.Launching;
using Crux.Linux;

namespace Crux.Launcher.Containers;

/// <summary>What a container writes over its image. It lasts through crashes and reboots, and a restart may pass it on.</summary>
/// <remarks>No process of the container may be running during a call.</remarks>
internal sealed class WritableLayer(InstanceFolder folder)
{
    /// <summary>A layer with more entries counts as having files, so that the search is short.</summary>
    private const int MaxEntriesSearched = 2_000;

    /// <summary>It holds <c>upper</c> and <c>work</c>, as overlayfs needs them.</summary>
    public string Root => Path.Combine(folder.Scratch, "layer");

    public bool Exists => Directory.Exists(Root);

    private string Upper => Path.Combine(Root, "upper");

    /// <summary>Makes it ready for a mount, and creates it before the first.</summary>
    /// <param name="owner">The container's root, as the machine counts.</param>
    public void Prepare(uint owner)
    {
        var work = Path.Combine(Root, "work");
        if (Directory.Exists(work))
        {
            // The kernel refuses to mount a layer with the mark of a "volatile" mount.
            Trash.Delete(Path.Combine(work, "work", "incompat"));
            return;
        }
        // Only root may reach the files, which can have the setuid bit.
        Directory.CreateDirectory(Root, Modes.Private);
        Libc.GiveTo(Directory.CreateDirectory(Upper).FullName, owner, owner);
        Directory.CreateDirectory(work);
        // What the program flushes survives a power cut only if the directories above it do.
        foreach (
            var directory in new[] { Upper, Root, folder.Scratch, folder.Root, Path.GetDirectoryName(folder.Root)! }
        )
            Libc.Flush(directory);
    }

    /// <summary>Gives it to another instance, which has the same uids and image and no layer yet.</summary>
    public void MoveTo(InstanceFolder successor)
    {
        Directory.CreateDirectory(successor.Scratch);
        Directory.Move(Root, new WritableLayer(successor).Root);
        foreach (
            var directory in new[]
            {
                successor.Scratch,
                successor.Root,
                Path.GetDirectoryName(successor.Root)!,
                folder.Scratch,
            }
        )
            Libc.Flush(directory);
    }

    /// <summary>Whether an earlier run has created, changed or removed this entry.</summary>
    /// <param name="path">Below the container's root, with no link on the way.</param>
    public bool HasChanged(string path) => RawFiles.Inspect(Path.Join(Upper, path)) is not null;

    /// <summary>Whether the program has written a file with content. Crux itself leaves only links and empty mount points.</summary>
    public bool HasFiles()
    {
        var open = new Stack<string>(Directory.Exists(Upper) ? [Upper] : []);
        var entries = 0;
        try
        {
            while (open.TryPop(out var directory))
            {
                foreach (var path in RawFiles.List(directory).Select(name => Path.Join(directory, name)))
                {
                    var status = RawFiles.Inspect(path);
                    if (status is { IsRegular: true, SizeBytes: > 0 } || ++entries > MaxEntriesSearched)
                        return true;
                    if (status is { IsDirectory: true })
                        open.Push(path);
                }
            }
            return false;
        }
        catch (IOException)
        {
            // In doubt there is something to lose.
            return true;
        }
    }
}
