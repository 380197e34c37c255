using System.Net;
using System.Runtime.InteropServices;
using Crux.Linux;

namespace Crux.Backups.Repository;

/// <summary>Finds out whether the holder of a lock runs on this machine.</summary>
internal static class LocalLocks
{
    /// <summary>The pid of a confined restic in its own namespace.</summary>
    private const int ConfinedPid = 1;

    private const int NoSuchProcess = 3;

    /// <param name="runsConfined">Whether this node has a job that may run a confined restic.</param>
    public static LockHolder FindHolder(RepositoryLock held, bool runsConfined) =>
        held.Hostname != Dns.GetHostName() || held.Pid <= 0 ? LockHolder.Elsewhere
        : (held.Pid == ConfinedPid ? runsConfined : MayBeRestic(held.Pid)) ? LockHolder.Running
        : LockHolder.Ended;

    // It may be an operator's own, which /proc hides from this user.
    private static bool MayBeRestic(int pid)
    {
        try
        {
            return File.ReadAllText($"/proc/{pid}/comm").Contains(Restic.Program, StringComparison.Ordinal);
        }
        catch (Exception problem) when (problem is IOException or UnauthorizedAccessException)
        {
            return Libc.Kill(pid, 0) == 0 || Marshal.GetLastPInvokeError() != NoSuchProcess;
        }
    }
}
