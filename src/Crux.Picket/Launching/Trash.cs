using Crux.Picket.Linux;

namespace Crux.Picket.Launching;

/// <summary>Removes directory trees in two steps: a rename at once, and the deletion later, outside the supervisor's loop.</summary>
/// <remarks>Thread-safe.</remarks>
internal sealed class Trash(string root)
{
    private int _isDue = 1;

    public void Add(string directory)
    {
        if (!Directory.Exists(directory))
            return;
        Directory.Move(directory, Path.Combine(Directory.CreateDirectory(root, Modes.Private).FullName, Path.GetRandomFileName()));
        Volatile.Write(ref _isDue, 1);
    }

    public void Empty()
    {
        if (Interlocked.Exchange(ref _isDue, 0) == 0 || !Directory.Exists(root))
            return;
        // Unlike .NET, rm copes with names that are not UTF-8 and with trees of any depth.
        using var nowhere = Libc.Open("/dev/null", Libc.WriteOnly);
        foreach (var tree in Directory.GetDirectories(root))
        {
            if (Libc.WaitPid(Spawner.Start([Spawner.Tool("rm"), "-rf", "--one-file-system", "--", tree], [], new(nowhere)), out var status, 0) > 0 && status != 0)
                throw new IOException($"rm could not remove {tree}.");
        }
    }
}
