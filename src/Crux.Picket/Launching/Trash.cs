using Crux.Picket.Linux;

namespace Crux.Picket.Launching;

/// <summary>Removes directory trees in two steps: a rename at once, and the deletion later, outside the supervisor's loop.</summary>
/// <remarks>Thread-safe.</remarks>
internal sealed class Trash(string root)
{
    private int _isDue = 1;

    public string Root => root;

    /// <summary>Deletes a tree at once, if it is there.</summary>
    public static void Delete(string tree)
    {
        // Unlike .NET, rm copes with names that are not UTF-8 and with trees of any depth.
        string[] remove = [Spawner.Tool("rm"), "-rf", "--one-file-system", "--", tree];
        if (!Directory.Exists(tree) || Run(remove))
            return;
        // Without root, a read-only directory keeps its entries.
        if (Libc.EffectiveUser() != 0)
            Run([Spawner.Tool("chmod"), "-R", "u+rwX", "--", tree]);
        if (!Run(remove))
            throw new IOException($"rm could not remove {tree}.");
    }

    /// <summary>Creates its folder while there is room. On a full disk, only a rename into an existing folder works.</summary>
    public void Prepare()
    {
        try
        {
            Directory.CreateDirectory(root, Modes.Private);
        }
        catch (IOException)
        {
            // Add tries again.
        }
    }

    public void Add(string directory)
    {
        if (!Directory.Exists(directory))
            return;
        Directory.Move(directory, Path.Combine(Directory.CreateDirectory(root, Modes.Private).FullName, Path.GetRandomFileName()));
        Retry();
    }

    /// <summary>Makes the next <see cref="Empty"/> also try what could not be deleted before.</summary>
    public void Retry() => Volatile.Write(ref _isDue, 1);

    /// <exception cref="IOException">A tree is left. The others are deleted.</exception>
    public void Empty()
    {
        if (Interlocked.Exchange(ref _isDue, 0) == 0 || !Directory.Exists(root))
            return;
        IOException? failure = null;
        foreach (var tree in Directory.GetDirectories(root))
        {
            try
            {
                Delete(tree);
            }
            catch (IOException problem)
            {
                failure = problem;
            }
        }
        if (failure is not null)
            throw failure;
    }

    private static bool Run(string[] command)
    {
        using var nowhere = Libc.Open("/dev/null", Libc.WriteOnly);
        return Libc.WaitPid(Spawner.Start(command, [], new(nowhere)), out var status, 0) <= 0 || status == 0;
    }
}
