using System.Globalization;
using Crux.Launcher.Launching;
using Crux.Linux;

namespace Crux.Launcher.Replicas;

/// <summary>A program that the launcher runs on the volumes of a copy, such as that of a snapshot.</summary>
/// <remarks>A file in <c>/run</c> names it, so that the next launcher ends it. Otherwise it would keep the device busy.</remarks>
internal sealed class FolderProgram : IFolderUser, IDisposable
{
    private const string Prefix = ".program-";

    private readonly Lock _gate = new();
    private readonly string _record;
    private readonly ReplicaGate _replicas;
    private ProcessHandle? _process;

    /// <param name="process">A child. Dispose this before it is reaped.</param>
    public FolderProgram(LauncherSite site, ProcessHandle process)
    {
        _replicas = site.Replicas;
        _process = process;
        var folder = Directory.CreateDirectory(ReplicaPaths.RunOf(site.Folder), Modes.Private).FullName;
        _record = Path.Combine(folder, $"{Prefix}{process.Pid}-{process.StartTicks}");
        File.WriteAllBytes(_record, []);
    }

    /// <summary>Makes it a user of the owners' folders until it is disposed.</summary>
    /// <exception cref="Contracts.Instances.InstanceRefusedException">One of them can't be used now.</exception>
    public static FolderProgram Admit(LauncherSite site, ProcessHandle process, string[] owners)
    {
        var program = new FolderProgram(site, process);
        try
        {
            site.Replicas.Admit(program, owners, replicated: []);
            return program;
        }
        catch
        {
            program.Dispose();
            throw;
        }
    }

    /// <summary>Kills the programs of an earlier launcher. Their callers have gone with it.</summary>
    public static void KillOrphans(string launcher)
    {
        var folder = ReplicaPaths.RunOf(launcher);
        foreach (var record in Directory.Exists(folder) ? Directory.GetFiles(folder, $"{Prefix}*") : [])
        {
            var numbers = Path.GetFileName(record)[Prefix.Length..].Split('-');
            using var process = ProcessHandle.Adopt(
                int.Parse(numbers[0], CultureInfo.InvariantCulture),
                ulong.Parse(numbers[1], CultureInfo.InvariantCulture)
            );
            process?.KillGroups();
            File.Delete(record);
        }
    }

    // It answers no client, and DRBD holds its writes.
    public void SetPaused(bool isPaused) { }

    public void Evict()
    {
        lock (_gate)
            _process?.KillGroups();
    }

    public void Dispose()
    {
        _replicas.Release(this);
        lock (_gate)
            _process = null;
        File.Delete(_record);
    }
}
