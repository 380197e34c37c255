using System.CommandLine;
using Crux.Cli.Running;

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
        "cp",
        "node consent",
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

    private static readonly Resource[] Resources =
    [
        new("GET", "/status", "status"),
        new("GET", "/nodes", "members"),
        new("POST", "/nodes/{node}/drain", "node drain"),
        new("POST", "/nodes/{node}/undrain", "node undrain"),
        new("GET", "/instances", "ps"),
        new("GET", "/services", "services"),
        new("GET", "/services/{service}", "why"),
        new("GET", "/services/{service}/logs", "logs"),
        new("POST", "/services/{service}/restart", "restart"),
        new("POST", "/services/{service}/scale", "scale"),
        new("POST", "/services/{service}/exec", "exec"),
        new("GET", "/services/{service}/terminal", "exec", RouteKind.Terminal),
        new("GET", "/services/{service}/files", "cp", RouteKind.Archive),
        new("PUT", "/services/{service}/files", "cp", RouteKind.Archive),
        new("GET", "/lists", "lists"),
        new("GET", "/lists/{list}", "lists"),
        new("GET", "/lists/{list}/instances", "ps"),
        new("GET", "/lists/{list}/logs", "logs"),
        new("POST", "/lists/{list}/plan", "plan", RouteKind.List),
        new("PUT", "/lists/{list}", "apply", RouteKind.List),
        new("DELETE", "/lists/{list}", "delete"),
        new("GET", "/lists/{list}/history", "history"),
        new("POST", "/lists/{list}/rollback", "rollback"),
        new("GET", "/rollouts", "update status"),
        new("GET", "/rollouts/{service}", "update status"),
        new("POST", "/rollouts/{api}", "update"),
        new("GET", "/rollouts/{service}/history", "update history"),
        new("POST", "/rollouts/{service}/pause", "update pause"),
        new("POST", "/rollouts/{service}/resume", "update resume"),
        new("POST", "/rollouts/{service}/promote", "update promote"),
        new("POST", "/rollouts/{service}/revert", "update revert"),
        new("GET", "/jobs", "jobs"),
        new("GET", "/jobs/{job}", "jobs"),
        new("POST", "/jobs/{job}/run", "job run"),
        new("GET", "/volumes", "volume ls"),
        new("GET", "/volumes/{volume}/snapshots", "volume snapshots"),
        new("POST", "/volumes/{volume}/snapshots", "volume snapshot"),
        new("GET", "/hold", "hold"),
        new("POST", "/hold/release", "hold release"),
        new("GET", "/programs", "muster"),
        new("PUT", "/programs/{as}", "publish", RouteKind.Upload),
        new("POST", "/files", "files put", RouteKind.Upload),
        new("GET", "/events", "events"),
        new("GET", "/check", "check"),
        new("GET", "/alerts", "alert ls"),
        new("POST", "/alerts/{name}/test", "alert test"),
        new("POST", "/alerts/{name}/mute", "alert mute"),
        new("DELETE", "/alerts/{name}", "alert rm"),
        new("GET", "/audit", "audit"),
    ];

    /// <param name="root">The tree of all commands.</param>
    public static IReadOnlyList<ApiRoute> Of(Command root)
    {
        var commands = CommandsOf(root, "").ToList();
        var byVerb = commands.ToDictionary(it => it.Verb, it => it.Command);
        var others = commands
            .Where(it => IsServed(it.Verb, it.Command))
            .Select(it => new Resource("POST", $"/commands/{it.Verb.Replace(' ', '/')}", it.Verb));
        var views = ViewRoutes
            .Create()
            .Select(view => new ApiRoute("GET", $"/views/{view.Name}", view.Name, view, RouteKind.View));
        return
        [
            .. Resources
                .Concat(others)
                .Select(it => new ApiRoute(it.Method, it.Path, it.Verb, (TaughtCommand)byVerb[it.Verb], it.Kind))
                .Concat(views)
                .Select(Describe),
        ];
    }

    private static IEnumerable<(string Verb, Command Command)> CommandsOf(Command parent, string verb) =>
        parent
            .Subcommands.Where(it => !it.Hidden)
            .Select(it => (Verb: $"{verb} {it.Name}".Trim(), Command: it))
            .SelectMany(it => CommandsOf(it.Command, it.Verb).Prepend(it));

    private static bool IsServed(string verb, Command command) =>
        command is TaughtCommand { Binding: not null }
        && !Local.Any(local => $"{verb} ".StartsWith($"{local} ", StringComparison.Ordinal))
        && !ParametersOf(command).Any(it => it is { IsRequired: true, IsLocal: true });

    // Of two with one name, the argument counts.
    private static IEnumerable<ApiParameter> ParametersOf(Command command) =>
        command
            .Arguments.Where(it => !it.Hidden)
            .Select(ApiParameter.Of)
            .Concat(command.Options.Where(it => !it.Hidden).Select(ApiParameter.Of))
            .DistinctBy(it => it.Name);

    private static ApiRoute Describe(ApiRoute route)
    {
        var command = route.Command;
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
            RouteKind.Archive =>
            [
                new("service", ParameterKind.Text, "One instance, or a service for its first"),
                new("path", ParameterKind.Text, "A file or a folder in the instance; for PUT, a folder that exists")
                {
                    IsRequired = true,
                },
                .. own.Where(it => it.Name == "node" || it.Name == (route.Method == "PUT" ? "archive" : "followLink")),
            ],
            _ when !route.HasJsonBody => plain,
            _ when route.Verb is "plan" or "apply" or "import" or "khan check" => [.. own, ApiParameter.Files],
            _ when route.Verb is "exec" or "secret set" => [.. own, ApiParameter.Input],
            _ => own,
        };
        var summary = route switch
        {
            { Kind: RouteKind.Terminal } => "Runs a command on a terminal inside an instance, over a WebSocket.",
            { Kind: RouteKind.Archive, Method: "PUT" } => "Unpacks a tar archive into a folder of a running instance.",
            { Kind: RouteKind.Archive } => "Gets a file or a folder of a running instance as a tar archive.",
            _ => command.Description,
        };
        return route with { Summary = summary ?? "", Parameters = [.. parameters] };
    }

    private sealed record Resource(string Method, string Path, string Verb, RouteKind Kind = RouteKind.Command);
}
