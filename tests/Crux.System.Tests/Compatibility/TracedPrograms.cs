using Crux.System.Tests.Lab;

namespace Crux.System.Tests.Compatibility;

/// <summary>Scripts that note each of their starts in one file, so that a test also sees a process that ran only for a moment.</summary>
internal sealed class TracedPrograms : IDisposable
{
    /// <summary>The command line of a running <see cref="Service"/>.</summary>
    public const string ServiceCommand = "/bin/sleep 7400";

    private const UnixFileMode AllRead = UnixFileMode.UserRead | UnixFileMode.GroupRead | UnixFileMode.OtherRead;
    private const UnixFileMode AllWrite = UnixFileMode.UserWrite | UnixFileMode.GroupWrite | UnixFileMode.OtherWrite;
    private const UnixFileMode AllExecute =
        UnixFileMode.UserExecute | UnixFileMode.GroupExecute | UnixFileMode.OtherExecute;

    // Not the lab's folder: each instance has its own uid, and must not reach the keys there.
    private readonly LabDirectory _folder = new();

    public TracedPrograms()
    {
        File.SetUnixFileMode(_folder.FullName, AllRead | AllExecute | UnixFileMode.UserWrite);
        File.WriteAllText(StartsPath, "");
        File.SetUnixFileMode(StartsPath, AllRead | AllWrite);
        Service = WriteScript("service.sh", $"exec {ServiceCommand}");
        Job = WriteScript("job.sh", "exit 0");
        Crash = WriteScript("crash.sh", "exit 3");
    }

    /// <summary>The path of a script that keeps running.</summary>
    public string Service { get; }

    /// <summary>The path of a script that succeeds at once.</summary>
    public string Job { get; }

    /// <summary>The path of a script that fails at once.</summary>
    public string Crash { get; }

    private string StartsPath => _folder.In("starts");

    /// <summary>One entry for each start so far, such as <c>web1_2</c>, in order.</summary>
    public string[] ReadStarts() => File.ReadAllLines(StartsPath);

    public void Dispose() => _folder.Dispose();

    private string WriteScript(string name, string command)
    {
        var path = _folder.In(name);
        File.WriteAllText(path, $"#!/bin/sh\necho \"$CRUX_INSTANCE\" >>'{StartsPath}'\n{command}\n");
        File.SetUnixFileMode(path, AllRead | AllExecute | UnixFileMode.UserWrite);
        return path;
    }
}
