using System.Globalization;
using System.Runtime.InteropServices;

namespace Crux.Linux;

/// <summary>The fields of <c>/proc/PID/stat</c> that identify a process and tell how it ended.</summary>
public sealed record ProcessStat(bool IsZombie, int Parent, int Group, int Session, ulong StartTicks, int WaitStatus)
{
    /// <summary>Changes at each boot of the machine.</summary>
    public static string BootId { get; } = File.ReadAllText("/proc/sys/kernel/random/boot_id").Trim();

    /// <summary>Null if there is no such process.</summary>
    public static ProcessStat? Of(int pid)
    {
        try
        {
            // The name before the bracket may hold any character.
            var text = File.ReadAllText($"/proc/{pid}/stat");
            var fields = text[(text.LastIndexOf(')') + 1)..]
                .Split(' ', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);
            return fields.Length < 50
                ? null
                : new(
                    fields[0] is "Z" or "X" && fields[17] is "0" or "1",
                    int.Parse(fields[1], CultureInfo.InvariantCulture),
                    int.Parse(fields[2], CultureInfo.InvariantCulture),
                    int.Parse(fields[3], CultureInfo.InvariantCulture),
                    ulong.Parse(fields[19], CultureInfo.InvariantCulture),
                    int.Parse(fields[49], CultureInfo.InvariantCulture)
                );
        }
        catch (Exception gone) when (gone is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }

    /// <summary>The wait status of a process that has exited and is not reaped yet. Null if it is gone, or the kernel hides the status.</summary>
    public static int? WaitStatusOf(int pid, ulong startTicks)
    {
        // Without CAP_SYS_PTRACE, root may read it only as the process's own user.
        if (Read() is { } status)
            return status;
        if (IdOf(pid, "Uid:") is not { } user || IdOf(pid, "Gid:") is not { } group)
            return null;
        using (new FileUser(user, group))
            return Read();

        int? Read()
        {
            const int NoSuchFile = 2;
            // A reader without the right sees status 0. The link "exe" takes the same right: with it, that of an exited process is missing.
            var mayRead =
                Libc.ReadLink($"/proc/{pid}/exe", new byte[1], 1) < 0 && Marshal.GetLastPInvokeError() == NoSuchFile;
            return Of(pid) is { } stat && stat.StartTicks == startTicks && (mayRead || stat.WaitStatus != 0)
                ? stat.WaitStatus
                : null;
        }
    }

    /// <summary>Whether a process of root has this command line, in which a NUL ends each word.</summary>
    public static bool IsRootsCommand(int pid, string command)
    {
        try
        {
            return File.ReadAllText($"/proc/{pid}/cmdline") == command && IdOf(pid, "Uid:") == 0;
        }
        catch (Exception gone) when (gone is IOException or UnauthorizedAccessException)
        {
            return false;
        }
    }

    /// <summary>The pids of all live processes that <paramref name="matches"/> accepts.</summary>
    public static List<int> Find(Func<int, ProcessStat, bool> matches) =>
        [
            .. Directory
                .EnumerateDirectories("/proc")
                .Select(path =>
                    int.TryParse(Path.GetFileName(path), CultureInfo.InvariantCulture, out var pid) ? pid : 0
                )
                .Where(pid => pid > 0 && Of(pid) is { IsZombie: false } stat && matches(pid, stat)),
        ];

    /// <summary>Whether a process is known to have ended. One that /proc hides from this user has not.</summary>
    public static bool HasExited(int pid, ulong startTicks)
    {
        const int NoSuchProcess = 3;
        return pid > 0
            && (
                Of(pid) is { } stat
                    ? stat.IsZombie || stat.StartTicks != startTicks
                    : Libc.Kill(pid, 0) < 0 && Marshal.GetLastPInvokeError() == NoSuchProcess
            );
    }

    /// <summary>Whether the real uid of a process is <paramref name="user"/>, or in its block.</summary>
    public static bool RunsAs(int pid, uint user) =>
        IdOf(pid, "Uid:") is { } real && ReservedUsers.OwnerOf(real) == user;

    /// <summary>Whether the real uid of a process is one of those that instances get.</summary>
    public static bool IsOfInstance(int pid) => IdOf(pid, "Uid:") is { } real && ReservedUsers.IsInstance(real);

    private static uint? IdOf(int pid, string key)
    {
        try
        {
            var fields = File.ReadLines($"/proc/{pid}/status")
                .Select(line => line.Split('\t'))
                .FirstOrDefault(fields => fields[0] == key);
            return fields is [_, var real, ..] ? uint.Parse(real, CultureInfo.InvariantCulture) : null;
        }
        catch (Exception gone) when (gone is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }
}
