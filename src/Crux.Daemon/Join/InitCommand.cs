using System.CommandLine;
using System.Diagnostics;
using System.Text.Json.Nodes;
using Crux.Daemon.Run;
using Crux.Node;
using Crux.Node.Security;
using Crux.Plumbing;

namespace Crux.Daemon.Join;

/// <summary><c>fulcrum init</c>: creates a flock's secret and its operator key, joins it, and seals it. Run again, it goes on where it stopped.</summary>
internal static class InitCommand
{
    private const string DefaultName = "main";

    private static readonly TimeSpan ReadyLimit = TimeSpan.FromMinutes(1),
        LookPeriod = TimeSpan.FromMilliseconds(200);

    public static Command Create()
    {
        var name = new Argument<string>("NAME")
        {
            Description = "What the flock is called.",
            DefaultValueFactory = _ => DefaultName,
        };
        var command = new Command(
            "init",
            $"""
            Makes this machine a sealed flock of one, which others can join later. Needs root and systemd.
            The operator key goes to ~/{OperatorKey.DefaultPath}, where crux finds it. Takes the options of 'fulcrum join'. Example: fulcrum init
            """
        )
        {
            name,
        };
        JoinCommand.SetAction(command, (parsed, flags) => Init(parsed.GetValue(name)!, flags));
        return command;
    }

    private static string Init(string name, Dictionary<string, string?> flags)
    {
        JoinCommand.DemandInstallation("init");
        if (!JoinCommand.IsBooted)
            throw new NodeStartException(
                "'fulcrum init' needs a running systemd. Without it, use 'crux secret new', 'fulcrum run' and 'crux flock seal --solo'."
            );
        if (!NameRules.Holds(name))
            throw new NodeStartException($"'{name}' is no name for a flock: it needs {NameRules.InWords}.");
        var keyPath = Path.Combine(
            Environment.GetFolderPath(Environment.SpecialFolder.UserProfile),
            OperatorKey.DefaultPath
        );
        var flockPath = Path.Combine(Path.GetDirectoryName(keyPath)!, $"{name}.flock");
        if (!File.Exists(flockPath))
            CreateSecrets(keyPath, flockPath);
        JoinCommand.Join(flockPath, flags);
        if (JsonNode.Parse(Demand(keyPath, "flock", "show", "--json"))?["uuid"] is null)
            Demand(keyPath, "flock", "seal", "--solo");
        // It answers once the flock's store has started.
        Demand(keyPath, "lists");
        return $"""
            This machine is now a sealed flock of one. Next: crux apply compose.yaml --wait
            Back up {keyPath}. It is the flock's root key, and can't be made again.
            To add a machine, copy {flockPath} there, and run: fulcrum join {name}.flock
            """;
    }

    private static void CreateSecrets(string keyPath, string flockPath)
    {
        if (new JoinSettings(JoinCommand.ReadSettings()).HasFlock)
            throw new NodeStartException(
                $"This machine is a node already, as {NodeConfiguration.SystemPath} says. 'crux status' shows its flock."
            );
        Directory.CreateDirectory(
            Path.GetDirectoryName(keyPath)!,
            UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute
        );
        // It may be the only key of another flock, so it is neither replaced nor used for this one.
        if (File.Exists(keyPath))
            throw new NodeStartException(
                $"{keyPath} is there already, and may belong to another flock. Move it away, or give that flock's NAME."
            );
        using var key = OperatorKey.Create();
        key.Write(keyPath);
        FlockFile.Create(key.PublicKey).Write(flockPath);
    }

    private static string Demand(string keyPath, params string[] arguments)
    {
        var watch = Stopwatch.StartNew();
        while (true)
        {
            var answer = Ask(keyPath, arguments);
            if (answer.Code == 0)
                return answer.Output;
            if (watch.Elapsed > ReadyLimit)
                throw new NodeStartException(
                    $"The node runs, but 'crux {string.Join(' ', arguments)}' fails. See 'crux doctor', then run 'fulcrum init' again.\n{answer.Output}"
                );
            Task.Delay(LookPeriod, TimeProvider.System).Wait();
        }
    }

    private static (int Code, string Output) Ask(string keyPath, params string[] arguments)
    {
        var start = new ProcessStartInfo("crux", [.. arguments, "--timeout", "30s"]);
        // These could lead to another flock, which must never be sealed by this command.
        foreach (
            var variable in start
                .Environment.Keys.Where(key => key.StartsWith("CRUX_", StringComparison.OrdinalIgnoreCase))
                .ToList()
        )
            start.Environment.Remove(variable);
        // With this variable crux also ignores its current context.
        start.Environment["CRUX__OPERATOR_KEY"] = keyPath;
        var crux = ChildProcess.RunAsync(start, CancellationToken.None).GetAwaiter().GetResult();
        return (crux.ExitCode, crux.Output + crux.Errors);
    }
}
