using System.Diagnostics;
using Crux.Begat.Rules;
using Crux.Linux;

namespace Crux.Begat;

/// <summary>Runs recipes on this machine. In bubblewrap a recipe sees the machine read-only, and has neither the project's folder nor a network.</summary>
public sealed class Sandbox(string root, bool mayUseBubblewrap)
{
    /// <summary>Only the end of a longer output is kept.</summary>
    internal const int MaxOutputBytes = 1 << 20;
    private const int KillSignal = 9;

    /// <summary>The same for every recipe on every machine, because compilers write their working directory into what they make.</summary>
    private const string Inside = "/dev/shm/begat";

    private readonly Lazy<string?> _bubblewrap = new(() => mayUseBubblewrap ? FindProgram("bwrap") : null);

    /// <summary>See <see cref="BuildOptions.RunAsync"/>.</summary>
    // On a thread of its own: bubblewrap ends when the thread that started it does.
    public Task<(int ExitCode, string Output)> RunAsync(
        BuildStep step,
        string folder,
        CancellationToken cancellationToken
    ) =>
        Task.Factory.StartNew(
            () => Run(step, folder, cancellationToken),
            cancellationToken,
            TaskCreationOptions.LongRunning,
            TaskScheduler.Default
        );

    /// <summary>The path of a program on PATH; null if there is none.</summary>
    internal static string? FindProgram(string name, string? searchPath = null) =>
        (searchPath ?? Environment.GetEnvironmentVariable("PATH") ?? "")
            .Split(':')
            .Select(folder => Path.Combine(folder, name))
            .FirstOrDefault(File.Exists);

    /// <summary>Bubblewrap's options for a recipe in a folder that has <c>work</c> and <c>tmp</c>.</summary>
    internal static string[] OptionsFor(BuildStep step, string folder, params string[] mounts) =>
        [
            "--ro-bind",
            "/",
            "/",
            .. mounts,
            "--dev",
            "/dev",
            "--proc",
            "/proc",
            "--bind",
            folder + "/tmp",
            "/tmp",
            "--bind",
            folder,
            Inside,
            "--chdir",
            Inside + "/work",
            "--die-with-parent",
            "--unshare-pid",
            step.Rule.HasNetwork ? "--unshare-ipc" : "--unshare-net",
        ];

    private (int, string) Run(BuildStep step, string folder, CancellationToken cancellationToken)
    {
        var (temporary, log) = (
            Directory.CreateDirectory(Path.Combine(folder, "tmp")).FullName,
            Path.Combine(folder, "log")
        );
        File.WriteAllText(Path.Combine(folder, "recipe"), "exec </dev/null >../log 2>&1; " + step.Script);
        string[] wrapper = _bubblewrap.Value is { } bubblewrap
            ? [bubblewrap, .. OptionsFor(step, folder, "--tmpfs", root)]
            : [];
        var info = new ProcessStartInfo("setsid", [.. wrapper, "/bin/sh", "-e", "../recipe", .. step.Arguments])
        {
            WorkingDirectory = Path.Combine(folder, "work"),
            RedirectStandardError = true,
        };
        foreach (var name in info.Environment.Keys.Except(["PATH", .. step.Rule.Passed]).ToList())
            info.Environment.Remove(name);
        foreach (
            var (name, value) in new[]
            {
                ("LANG", "C.UTF-8"),
                ("HOME", wrapper.Length > 0 ? "/tmp" : temporary),
                ("TMPDIR", wrapper.Length > 0 ? "/tmp" : temporary),
            }
        )
            info.Environment.TryAdd(name, value);
        foreach (var (name, value) in step.Rule.Environment)
            info.Environment[name] = value;

        using var process = Process.Start(info)!;
        using (cancellationToken.Register(process.Kill))
            process.WaitForExit();
        // Whatever it left running in its session.
        _ = Libc.Kill(-process.Id, KillSignal);
        cancellationToken.ThrowIfCancellationRequested();
        if (!File.Exists(log))
            throw new BuildException(
                $"it could not be started: {process.StandardError.ReadToEnd().Trim()}. If bubblewrap can't work here, add --no-sandbox"
            );
        using var output = new StreamReader(log);
        output.BaseStream.Position = Math.Max(0, output.BaseStream.Length - MaxOutputBytes);
        return (process.ExitCode, output.ReadToEnd());
    }
}
