using System.CommandLine;
using System.ComponentModel;
using System.Diagnostics;
using System.Text;
using System.Text.Json;
using Crux.Daemon.Check;
using Crux.Daemon.Run;
using Crux.Node;
using Crux.Node.Security;
using Crux.Plumbing;

namespace Crux.Daemon.Join;

/// <summary><c>fulcrum join</c>: configures an installed fulcrum for a flock, and starts its service.</summary>
internal static class JoinCommand
{
    private const string User = "crux";

    private static readonly string Folder = Path.GetDirectoryName(NodeConfiguration.SystemPath)!;

    /// <summary>While an image is built there is no systemd, and the network is not the node's.</summary>
    public static bool IsBooted => Directory.Exists("/run/systemd/system");

    public static Command Create()
    {
        var file = new Argument<string>("FLOCK-FILE") { Description = "From 'crux secret new', mode 0600." };
        var command = new Command(
            "join",
            $"""
            Makes this machine a node: copies the flock file to {Folder}, stores the given options there, checks them, and starts the service. Needs root.
            Takes the options of 'fulcrum run'. Here the flock's name defaults to the file's, and the bloc to {JoinSettings.DefaultBloc}. Example: fulcrum join mill.flock --rack r7
            """
        )
        {
            file,
        };
        SetAction(command, (parsed, flags) => Join(parsed.GetValue(file)!, flags));
        return command;
    }

    /// <summary>Adds the options of a node, and prints what <paramref name="act"/> returns or why it failed.</summary>
    public static void SetAction(Command command, Func<ParseResult, Dictionary<string, string?>, string> act)
    {
        var flags = new NodeFlags();
        flags.AddTo(command);
        foreach (var unused in command.Options.Where(option => option.Name is "--flock-file" or "--config").ToList())
            command.Options.Remove(unused);
        command.SetAction(
            async (parsed, _) =>
            {
                try
                {
                    await parsed.InvocationConfiguration.Output.WriteLineAsync(
                        act(parsed, flags.Settings(parsed)),
                        CancellationToken.None
                    );
                    return ExitCode.Ok;
                }
                catch (Exception problem)
                    when (problem
                            is NodeStartException
                                or FlockFileException
                                or IOException
                                or UnauthorizedAccessException
                                or Win32Exception
                                or JsonException
                    )
                {
                    await parsed.InvocationConfiguration.Error.WriteLineAsync(
                        problem is JsonException
                            ? $"Correct or remove {NodeConfiguration.SystemPath}: {problem.Message}"
                            : problem.Message,
                        CancellationToken.None
                    );
                    return ExitCode.Refused;
                }
            }
        );
    }

    public static void DemandInstallation(string verb)
    {
        if (!Environment.IsPrivilegedProcess || !Directory.Exists(Folder))
            throw new NodeStartException(
                $"'fulcrum {verb}' needs root, and an installation from the Debian package or the tarball. Without them, use 'fulcrum run'."
            );
    }

    public static string ReadSettings() =>
        File.Exists(NodeConfiguration.SystemPath) ? File.ReadAllText(NodeConfiguration.SystemPath) : "{}";

    public static string Join(string path, Dictionary<string, string?> flags)
    {
        DemandInstallation("join");
        var previous = ReadSettings();
        var settings = new JoinSettings(previous);
        var target = settings.Merge(flags, Path.Combine(Folder, Path.GetFileName(path)));
        // The stored file belongs to the daemon's user, so FlockFile refuses it to root.
        if (Path.GetFullPath(path) != target || !File.Exists(target))
            Copy(FlockFile.Read(path), target);
        Demand("chown", $"{User}:{User}", target);
        Store(settings.ToJson());

        var isBooted = IsBooted;
        var isRunning = isBooted && Run("systemctl", "--quiet", "is-active", "fulcrum") == 0;
        if (isBooted && !isRunning)
            Check();
        Demand("systemctl", "--quiet", "enable", "fulcrum");
        if (isRunning)
            RestartOrRestore(previous);
        else if (isBooted)
            Demand("systemctl", "restart", "fulcrum");
        return $"This machine {(isBooted ? "is now" : "will boot as")} a node of {settings.FlockId}; 'crux members' lists the others. Its flock file is {target}, so you can delete other copies here.";
    }

    private static void Check()
    {
        Demand(
            "setpriv",
            "--reuid",
            User,
            "--regid",
            User,
            "--init-groups",
            Environment.ProcessPath!,
            "check",
            CheckCommand.ForJoin
        );
        // Again as root, as the launcher will run.
        var instance = InstanceCheck.LookAsync().GetAwaiter().GetResult();
        if (instance.Verdict == Verdict.Fail)
            throw new NodeStartException($"{instance.Text} Correct the cause, and run 'fulcrum join' again.");
        Console.WriteLine($"As root: {instance.Text}");
    }

    private static void Copy(FlockFile flock, string target)
    {
        if (!File.Exists(target))
            flock.Write(target);
        else if (
            !File.ReadAllText(target).Contains(Convert.ToBase64String(flock.Secret.Span), StringComparison.Ordinal)
        )
            throw new NodeStartException(
                $"This machine already has another flock file, {target}. To replace it, stop fulcrum and remove that file; for another flock, remove {NodeConfiguration.SystemPath} too."
            );
    }

    // 'fulcrum check' can't judge the settings of a running node, whose ports are in use.
    private static void RestartOrRestore(string previous)
    {
        if (Run("systemctl", "restart", "fulcrum") == 0)
            return;
        Store(previous);
        Demand("systemctl", "restart", "fulcrum");
        throw new NodeStartException(
            "The node did not start with these options, and runs with its previous settings again. 'journalctl -u fulcrum' has the cause."
        );
    }

    private static void Store(string settings)
    {
        DurableFile.Replace(NodeConfiguration.SystemPath, Encoding.UTF8.GetBytes(settings));
        Demand("chgrp", User, NodeConfiguration.SystemPath);
        Demand("chmod", "640", NodeConfiguration.SystemPath);
    }

    private static void Demand(params string[] command)
    {
        if (Run(command) != 0)
            throw new NodeStartException(
                $"'{string.Join(' ', command)}' failed. Correct the cause, and run 'fulcrum join' again; the settings are in {NodeConfiguration.SystemPath}."
            );
    }

    private static int Run(params string[] command)
    {
        using var process = Process.Start(
            new ProcessStartInfo(command[0], command[1..]) { WorkingDirectory = Folder }
        )!;
        process.WaitForExit();
        return process.ExitCode;
    }
}
