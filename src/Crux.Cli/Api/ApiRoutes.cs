using System.CommandLine;
using Crux.Cli.Backups;
using Crux.Cli.Dashboard;
using Crux.Cli.Files;
using Crux.Cli.Json;
using Crux.Cli.Monitoring;
using Crux.Cli.Placement;

namespace Crux.Cli.Api;

/// <summary>Every route of version 1. Their parameters come from the commands, and each command gets a route without an entry here.</summary>
internal static class ApiRoutes
{
    public const string Prefix = "/api/v1";

    /// <summary>These commands and their subcommands act on this machine, make keys, or reveal what only the key may see.</summary>
    private static readonly string[] Local =
    [
        "api",
        "dashboard",
        "connect",
        "completion",
        "context",
        "help",
        "sim",
        "begat",
        "bundle",
        "khan fmt",
        "secret new",
        "secret replace",
        "operator key",
        "node new-identity",
        "info backup",
        "backup password",
        "files get",
        "horde peer invite",
    ];

    private static readonly ApiRoute[] Resources =
    [
        new("GET", "/status", "status", typeof(StatusJson)),
        new("GET", "/nodes", "members", typeof(MembersJson)),
        new("POST", "/nodes/{node}/drain", "node drain", typeof(ChangeJson)),
        new("POST", "/nodes/{node}/undrain", "node undrain", typeof(ChangeJson)),
        new("GET", "/instances", "ps", typeof(PsJson)),
        new("GET", "/services", "services", typeof(ServicesJson)),
        new("GET", "/services/{service}", "why", typeof(ExplanationJson)),
        new("GET", "/services/{service}/logs", "logs", typeof(LogLineJson))
        {
            OtherAnswer = typeof(Ingress.AccessJson),
        },
        new("POST", "/services/{service}/restart", "restart", typeof(ChangeJson)),
        new("POST", "/services/{service}/scale", "scale", typeof(ChangeJson)) { OtherAnswer = typeof(PlanJson) },
        new("POST", "/services/{service}/exec", "exec", typeof(ExecJson)),
        new("GET", "/services/{service}/terminal", "exec", null, RouteKind.Terminal),
        new("GET", "/lists", "lists", typeof(ListsJson)),
        new("GET", "/lists/{list}", "lists", typeof(ListsJson)),
        new("POST", "/lists/{list}/plan", "plan", typeof(PlanJson), RouteKind.List),
        new("PUT", "/lists/{list}", "apply", typeof(ChangeJson), RouteKind.List),
        new("DELETE", "/lists/{list}", "delete", typeof(ChangeJson)),
        new("GET", "/rollouts", "update status", typeof(UpdatesJson)),
        new("GET", "/rollouts/{service}", "update status", typeof(UpdatesJson)) { OtherAnswer = typeof(ChangeJson) },
        new("POST", "/rollouts/{api}", "update", typeof(ChangeJson)),
        new("GET", "/rollouts/{service}/history", "update history", typeof(UpdatesJson)),
        new("POST", "/rollouts/{service}/pause", "update pause", typeof(ChangeJson)),
        new("POST", "/rollouts/{service}/resume", "update resume", typeof(ChangeJson)),
        new("POST", "/rollouts/{service}/promote", "update promote", typeof(ChangeJson)),
        new("POST", "/rollouts/{service}/revert", "update revert", typeof(ChangeJson)),
        new("GET", "/jobs", "jobs", typeof(JobsJson)),
        new("GET", "/jobs/{job}", "jobs", typeof(JobsJson)),
        new("POST", "/jobs/{job}/run", "job run", typeof(ChangeJson)),
        new("GET", "/volumes", "volume ls", typeof(VolumesJson)),
        new("GET", "/volumes/{volume}/snapshots", "volume snapshots", typeof(SnapshotsJson)),
        new("POST", "/volumes/{volume}/snapshots", "volume snapshot", typeof(SnapshotsJson)),
        new("GET", "/hold", "hold", typeof(HoldJson)),
        new("POST", "/hold/release", "hold release", typeof(ChangeJson)),
        new("GET", "/programs", "muster", typeof(MusterJson)),
        new("PUT", "/programs/{as}", "publish", typeof(PublishJson), RouteKind.Upload),
        new("POST", "/files", "files put", typeof(PutJson), RouteKind.Upload),
        new("GET", "/events", "events", typeof(FlockEventsJson)) { OtherAnswer = typeof(FlockEventJson) },
        new("GET", "/audit", "audit", typeof(AuditJson)),
    ];

    public static IReadOnlyList<ApiRoute> All { get; } = Build();

    private static List<ApiRoute> Build()
    {
        var terminal = new Terminal
        {
            Out = TextWriter.Null,
            Error = TextWriter.Null,
            Variable = _ => null,
        };
        var commands = CommandsOf(CruxCommand.Build(terminal, new GlobalOptions(terminal)), "").ToList();
        var byVerb = commands.ToDictionary(it => it.Verb, it => it.Command);
        var others = commands
            .Where(it => IsServed(it.Verb, it.Command))
            .Select(it => new ApiRoute("POST", $"/commands/{it.Verb.Replace(' ', '/')}", it.Verb, null));
        return
        [
            .. Resources.Concat(others).Select(route => Describe(route, byVerb[route.Verb])),
            .. DashboardViews.Routes,
        ];
    }

    private static IEnumerable<(string Verb, Command Command)> CommandsOf(Command parent, string verb) =>
        parent
            .Subcommands.Where(it => !it.Hidden)
            .Select(it => (Verb: $"{verb} {it.Name}".Trim(), Command: it))
            .SelectMany(it => CommandsOf(it.Command, it.Verb).Prepend(it));

    private static bool IsServed(string verb, Command command) =>
        command.Action is not null
        && !Local.Any(local => $"{verb} ".StartsWith($"{local} ", StringComparison.Ordinal))
        && !ParametersOf(command).Any(it => it is { IsRequired: true, IsLocal: true });

    // Of two with one name, the argument counts.
    private static IEnumerable<ApiParameter> ParametersOf(Command command) =>
        command
            .Arguments.Where(it => !it.Hidden)
            .Select(ApiParameter.Of)
            .Concat(command.Options.Where(it => !it.Hidden).Select(ApiParameter.Of))
            .DistinctBy(it => it.Name);

    private static ApiRoute Describe(ApiRoute route, Command command)
    {
        var own = ParametersOf(command).Where(it => !it.IsLocal && it.Symbol!.Name != "--tty").ToList();
        var plain = own.Where(it => it.Kind != ParameterKind.File);
        IEnumerable<ApiParameter> parameters = route.Kind switch
        {
            RouteKind.List =>
            [
                new("list", ParameterKind.Text, "The list's name"),
                new("source", ParameterKind.Text, "Its text") { IsRequired = true },
                new("compose", ParameterKind.Flag, "The text is a Compose file"),
                ApiParameter.Files,
                .. plain.Where(it => it.Name != "projectName"),
            ],
            RouteKind.Upload =>
            [
                .. plain,
                new("filename", ParameterKind.Text, "The name that a single script or executable gets"),
            ],
            RouteKind.Terminal =>
            [
                .. own.Where(it => it.Name != "stdin"),
                new("rows", ParameterKind.Whole, "The terminal's height at the start"),
                new("columns", ParameterKind.Whole, "Its width"),
            ],
            _ when !route.HasJsonBody => plain,
            _ when route.Verb is "plan" or "apply" or "import" or "khan check" => [.. own, ApiParameter.Files],
            _ when route.Verb is "exec" or "secret set" => [.. own, ApiParameter.Input],
            _ => own,
        };
        var summary =
            route.Kind == RouteKind.Terminal
                ? "Runs a command on a terminal inside an instance, over a WebSocket."
                : command.Description;
        return route with { Summary = summary ?? "", Parameters = [.. parameters] };
    }
}
