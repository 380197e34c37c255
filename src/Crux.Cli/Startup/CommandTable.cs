using System.CommandLine;
using Crux.Cli.Alerts;
using Crux.Cli.Api;
using Crux.Cli.Backups;
using Crux.Cli.Begat;
using Crux.Cli.Commands;
using Crux.Cli.Completion;
using Crux.Cli.Compose;
using Crux.Cli.Dashboard;
using Crux.Cli.Files;
using Crux.Cli.Hordes;
using Crux.Cli.Info;
using Crux.Cli.Ingress;
using Crux.Cli.Manifests;
using Crux.Cli.Monitoring;
using Crux.Cli.Placement;
using Crux.Cli.Running;
using Crux.Cli.S3;
using Crux.Cli.Text;

namespace Crux.Cli.Startup;

/// <summary>Every command of the first level, in the groups and the order of <c>crux --help</c> and of the reference.</summary>
internal static class CommandTable
{
    public static IReadOnlyList<(string Title, Verb[] Verbs)> Groups { get; } =
    [
        (
            "Everyday commands",
            [
                new("apply", ApplyCommand.Create),
                new("plan", PreviewCommands.CreatePlan),
                new("ps", PsCommand.Create),
                new("logs", LogsCommand.Create),
                new("why", WhyCommand.Create),
                new("status", StatusCommand.Create),
                new("exec", ExecCommand.Create),
                new("restart", ChangeCommands.CreateRestart),
                new("update", UpdateCommand.Create),
                new("dashboard", (terminal, options) => DashboardCommand.Create(terminal, options, ListRoutes)),
            ]
        ),
        (
            "Run programs",
            [
                new("run", RunCommand.Create),
                new("publish", PublishCommand.Create),
                new("import", ImportCommand.Create),
                new("rollback", HistoryCommands.CreateRollback),
                new("scale", ScaleCommand.Create),
                new("delete", ChangeCommands.CreateDelete),
                new("rebalance", ChangeCommands.CreateRebalance),
                new("hold", HoldCommand.Create),
                new("job", JobCommands.CreateJob),
                new("khan", KhanCommand.Create),
                new("begat", (terminal, options) => new BegatCommand(options).Create(terminal)),
            ]
        ),
        (
            "Inspect programs",
            [
                new("lists", ListsCommand.Create),
                new("history", HistoryCommands.CreateHistory),
                new("jobs", JobCommands.CreateJobs),
                new("ingress", IngressCommand.Create),
                new("cp", CopyCommand.Create),
                new("connect", ConnectCommand.Create),
                new("muster", MusterCommand.Create),
                new("services", ServicesCommand.Create),
                new("lookup", LookupCommand.Create),
                new("health", HealthCommand.Create),
                new("whatif", WhatIfCommand.Create),
            ]
        ),
        (
            "Set up and secure a flock",
            [
                new("context", ContextCommand.Create),
                new("secret", SecretCommand.Create),
                new("flock", FlockCommand.Create),
                new("node", NodeCommand.Create),
                new("operator", OperatorCommand.Create),
                new("horde", HordeCommand.Create),
                new("trust", TrustCommand.Create),
                new("key", KeyCommand.Create),
                new("audit", AuditCommand.Create),
            ]
        ),
        (
            "Monitor and troubleshoot",
            [
                new("alert", AlertCommand.Create),
                new("check", CheckCommand.Create),
                new("doctor", DoctorCommand.Create),
                new("events", EventsCommand.Create),
                new("top", TopCommand.Create),
                new("calls", CallsCommand.Create),
                new("members", MembersCommand.Create),
                new("leader", LeaderCommand.Create),
                new("boot", BootCommand.Create),
                new("watch", WatchCommand.Create),
                new("log", LogCommand.Create),
                new("bundle", (terminal, options) => BundleCommand.Create(terminal, options, CruxCommand.RunAsync)),
            ]
        ),
        (
            "Store data",
            [
                new("manifest", ManifestCommand.Create),
                new("volume", VolumeCommand.Create),
                new("backup", BackupCommand.Create),
                new("info", InfoCommand.Create),
                new("files", FilesCommand.Create),
                new("s3", S3Command.Create),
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
        var terminal = new Terminal
        {
            Out = TextWriter.Null,
            Error = TextWriter.Null,
            Variable = _ => null,
        };
        return ApiRoutes.Of(CruxCommand.Build(terminal, new GlobalOptions(terminal)));
    }

    internal sealed record Verb(string Name, Func<Terminal, GlobalOptions, Command> Create);
}
