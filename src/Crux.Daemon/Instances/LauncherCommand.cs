using System.CommandLine;
using System.Globalization;
using Crux.Contracts.Instances;
using Crux.Daemon.Packaging;
using Crux.Launcher.Launching;

namespace Crux.Daemon.Instances;

/// <summary><c>fulcrum launcher</c>: runs the launcher, or stops its instances.</summary>
internal static class LauncherCommand
{
    private const string DefaultFolder = "/var/lib/crux-launcher";

    public static Command Create()
    {
        var folder = new Option<string?>("--folder")
        {
            Description = $"The launcher's own folder. Default: {DefaultFolder}.",
            HelpName = "DIRECTORY",
        };
        var state = new Option<string?>("--state")
        {
            Description = "Instead of --folder: the state directory of a node that started its own launcher.",
            HelpName = "DIRECTORY",
        };
        var user = new Option<string?>("--user")
        {
            Description = "The user that runs 'fulcrum run'. Only it and root may connect. Default: this user.",
            HelpName = "NAME",
        };
        var consent = new Option<string?>("--consent")
        {
            Description =
                "The file that allows containers mounts, devices and capabilities. Default: /etc/crux/consent.",
            HelpName = "FILE",
        };
        var transient = new Option<bool>("--transient")
        {
            Description = "Exit when no instance runs and no node is connected.",
        };
        var shutdown = new Option<bool>("--shutdown")
        {
            Description = "Stop all instances of the running launcher with SIGTERM, then SIGKILL, and wait for them.",
        };
        var stopAll = new Option<bool>("--stop-all")
        {
            Description =
                "Kill the launcher and all its instances at once, as a power loss would. Stop the node first.",
        };
        var command = new Command(
            "launcher",
            """
            Starts and supervises a node's instances, each under its own uid and in its own cgroup. Run it as root.
            Instances keep running when it exits. 'fulcrum run' starts one by itself unless --launcher names one.

              fulcrum launcher --user crux                 what fulcrum-launcher.service runs
              fulcrum launcher --state ./n1 --stop-all     end everything that the node in ./n1 has started
            """
        )
        {
            folder,
            state,
            user,
            consent,
            transient,
            shutdown,
            stopAll,
        };
        command.Validators.Add(result =>
        {
            if (
                (result.GetValue(folder) is not null && result.GetValue(state) is not null)
                || (result.GetValue(shutdown) && result.GetValue(stopAll))
            )
                result.AddError("Give only one of --folder and --state, and only one of --shutdown and --stop-all.");
        });
        if (Parts.IsNative && !Parts.IsLauncher)
            return command;
        command.SetAction(
            async (parsed, asked) =>
            {
                try
                {
                    var path = parsed.GetValue(state) is { } node
                        ? LauncherHost.FolderOf(node)
                        : Path.GetFullPath(parsed.GetValue(folder) ?? DefaultFolder);
                    if (parsed.GetValue(stopAll))
                        LauncherHost.KillAll(path);
                    else if (parsed.GetValue(shutdown))
                        await LauncherHost.ShutDownAsync(path, asked);
                    else
                        LauncherHost.Run(
                            path,
                            parsed.GetValue(user) is { } name ? FindUser(name) : null,
                            parsed.GetValue(transient),
                            parsed.GetValue(consent),
                            Log,
                            asked
                        );
                    return ExitCode.Ok;
                }
                catch (Exception problem)
                    when (problem
                            is IOException
                                or UnauthorizedAccessException
                                or ArgumentException
                                or InstanceRefusedException
                                or OperationCanceledException
                    )
                {
                    await parsed.InvocationConfiguration.Error.WriteLineAsync(problem.Message, CancellationToken.None);
                    return ExitCode.Refused;
                }
            }
        );
        return command;
    }

    private static void Log(string line)
    {
        try
        {
            Console.Error.WriteLine(line);
        }
        catch (IOException)
        {
            // The log may be on the disk that is full.
        }
    }

    private static uint FindUser(string name)
    {
        var id = File.ReadLines("/etc/passwd")
            .Select(line => line.Split(':'))
            .FirstOrDefault(fields => fields.Length > 2 && fields[0] == name)
            ?[2]
            ?? name;
        return uint.TryParse(id, CultureInfo.InvariantCulture, out var user)
            ? user
            : throw new IOException($"There is no user '{name}' in /etc/passwd. Create it, or give --user a uid.");
    }
}
