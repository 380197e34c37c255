using System.CommandLine;
using Crux.Cli.Commands;

namespace Crux.Cli;

/// <summary>Every command of the first level, in the groups and the order of <c>crux --help</c> and of the reference.</summary>
internal static class CommandTable
{
    public static IReadOnlyList<(string Title, Verb[] Verbs)> Groups { get; } =
    [
        (
            "Everyday commands",
            [
                new("apply", Placement.ApplyCommand.Create),
                new("plan", Placement.PreviewCommands.CreatePlan),
                new("ps", Placement.PsCommand.Create),
                new("logs", Placement.LogsCommand.Create),
                new("why", Placement.WhyCommand.Create),
                new("status", StatusCommand.Create),
                new("exec", Placement.ExecCommand.Create),
                new("restart", Placement.ChangeCommands.CreateRestart),
                new("update", Placement.UpdateCommand.Create),
                new("dashboard", (terminal, options) => DashboardCommand.Create(terminal, options, ListRoutes)),
            ]
        ),
        (
            "Run programs",
            [
                new("run", Placement.RunCommand.Create),
                new("publish", Files.PublishCommand.Create),
                new("import", Compose.ImportCommand.Create),
                new("scale", Placement.ScaleCommand.Create),
                new("delete", Placement.ChangeCommands.CreateDelete),
                new("rebalance", Placement.ChangeCommands.CreateRebalance),
                new("hold", Placement.HoldCommand.Create),
                new("job", Placement.JobCommands.CreateJob),
                new("khan", Placement.KhanCommand.Create),
                new("begat", (terminal, options) => new Begat.BegatCommand(options).Create(terminal)),
            ]
        ),
        (
            "Inspect programs",
            [
                new("lists", Placement.ListsCommand.Create),
                new("jobs", Placement.JobCommands.CreateJobs),
                new("ingress", Ingress.IngressCommand.Create),
                new("connect", Placement.ConnectCommand.Create),
                new("muster", Files.MusterCommand.Create),
                new("services", ServicesCommand.Create),
                new("lookup", LookupCommand.Create),
                new("health", HealthCommand.Create),
                new("whatif", Placement.PreviewCommands.CreateWhatIf),
            ]
        ),
        (
            "Set up and secure a flock",
            [
                new("context", Contexts.ContextCommand.Create),
                new("secret", SecretCommand.Create),
                new("flock", FlockCommand.Create),
                new("node", NodeCommand.Create),
                new("operator", OperatorCommand.Create),
                new("horde", Hordes.HordeCommand.Create),
                new("trust", TrustCommand.Create),
                new("key", KeyCommand.Create),
                new("audit", AuditCommand.Create),
            ]
        ),
        (
            "Monitor and troubleshoot",
            [
                new("doctor", DoctorCommand.Create),
                new("events", Monitoring.EventsCommand.Create),
                new("top", Monitoring.TopCommand.Create),
                new("calls", Monitoring.CallsCommand.Create),
                new("members", MembersCommand.Create),
                new("leader", LeaderCommand.Create),
                new("boot", BootCommand.Create),
                new("watch", WatchCommand.Create),
                new("log", LogCommand.Create),
                new("bundle", Monitoring.BundleCommand.Create),
            ]
        ),
        (
            "Store data",
            [
                new("manifest", Manifests.ManifestCommand.Create),
                new("volume", Placement.VolumeCommand.Create),
                new("backup", Backups.BackupCommand.Create),
                new("info", Info.InfoCommand.Create),
                new("files", Files.FilesCommand.Create),
                new("s3", S3.S3Command.Create),
            ]
        ),
        (
            "Tools",
            [
                new("api", (terminal, options) => ApiCommand.Create(terminal, options, ListRoutes)),
                new("sim", SimCommand.Create),
                new("completion", CompletionCommand.Create),
            ]
        ),
    ];

    /// <summary>The one that <paramref name="firstWord"/> names, so that a start builds no other; all if it names none.</summary>
    public static List<Verb> For(string? firstWord)
    {
        var all = new List<Verb>();
        foreach (var group in Groups)
            all.AddRange(group.Verbs);
        return all.Find(verb => verb.Name == firstWord) is { } named ? [named] : all;
    }

    /// <summary>The routes of the API, which come from the commands.</summary>
    public static IReadOnlyList<ApiRoute> ListRoutes()
    {
        var terminal = new Terminal { Out = TextWriter.Null, Error = TextWriter.Null, Variable = _ => null };
        return ApiRoutes.Of(CruxCommand.Build(terminal, new GlobalOptions(terminal)));
    }

    internal sealed record Verb(string Name, Func<Terminal, GlobalOptions, Command> Create);
}
