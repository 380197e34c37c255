using Crux.Compose.Reading;

namespace Crux.Compose.Translating;

/// <summary>Refuses a service that mounts the Docker socket, and says what does its work in Crux.</summary>
internal static class DockerSocket
{
    /// <summary>A message only counts further services, so that its end is not cut off.</summary>
    private const int MaxNamed = 6;

    private const string Ingress =
        "If the flock has no ingress yet, run: echo 'ingress on all' >ingress.khan && crux apply ingress.khan";

    /// <param name="file">The project's first.</param>
    public static ComposeException Refusal(Statement manager, Node at, IEnumerable<Statement> all, string file)
    {
        var others = all.Where(other => other != manager).ToList();
        var text =
            "A node has no Docker socket, so a service that manages or watches containers can't work. "
            + $"Remove it, or add --skip {manager.Name}. {ReplacementOf(manager, others, file)}";
        return new(at.Place, "Docker socket", text);
    }

    private static string ReplacementOf(Statement manager, List<Statement> others, string file)
    {
        // A tool that is built here has only its service's name.
        var image = manager.Service["image"]?.Text ?? manager.Name;
        var tool = image.Split('@')[0].Split('/')[^1].Split(':')[0];
        if (Is("autoheal"))
            return ForAutoheal(manager, others);
        if (Is("watchtower", "ouroboros", "shepherd", "diun"))
            return "Each apply takes the newest image of a tag. For a nightly update, give your crontab the line: "
                + $"0 4 * * * crux apply {CommandText.Quote(file)} --skip {manager.Name} --wait "
                + "(with --pull it also updates the services that have storage).";
        if (Is("companion"))
            return $"The ingress orders and renews the certificate of each route. {Ingress}";
        if (Is("nginx-proxy", "docker-gen"))
            return ForVirtualHosts(others);
        if (Is("traefik", "caddy"))
            return $"The labels of the other services become routes as they are. {Ingress}";
        if (Is("ofelia", "cron"))
            return "Write each of its tasks as a job in a list, such as: every \"0 2 * * *\" run backup1 { … }";
        return "'crux dashboard' shows what runs, 'crux logs' its output, and 'route' does a proxy's work.";

        bool Is(params string[] names) => names.Any(name => tool.Contains(name, StringComparison.Ordinal));
    }

    private static string ForAutoheal(Statement manager, List<Statement> others)
    {
        const string Line = "x-crux: [restart unhealthy for 30s]";
        var label = SettingOf(manager, "environment", "AUTOHEAL_CONTAINER_LABEL") ?? "autoheal";
        var healed = others.FindAll(IsHealed).ConvertAll(other => other.Name);
        if (healed.Count == 0)
            return $"In its place, give each service that should be restarted when its check fails the line: {Line}";
        var more = healed.Count > MaxNamed ? $" and {healed.Count - MaxNamed} more" : "";
        return $"In its place, give {string.Join(", ", healed.Take(MaxNamed))}{more} the line: {Line}";

        bool IsHealed(Statement other) =>
            !other.IsJob
            && (
                label == "all"
                    ? other.Service["healthcheck"] is not null
                    : string.Equals(SettingOf(other, "labels", label), "true", StringComparison.OrdinalIgnoreCase)
            );
    }

    private static string ForVirtualHosts(List<Statement> others)
    {
        var routed = others.FindAll(other => SettingOf(other, "environment", "VIRTUAL_HOST") is not null);
        foreach (var other in routed)
            other.Todo(
                other.Service["environment"]!["VIRTUAL_HOST"]!,
                "VIRTUAL_HOST",
                $"In place of VIRTUAL_HOST, add the line: {RoutesOf(other)}"
            );
        var lines = routed switch
        {
            [] => "give each service with a VIRTUAL_HOST a line such as: x-crux: ['route \"shop.example\"']",
            [var only] => $"give {only.Name} the line: {RoutesOf(only)}",
            [var first, ..] => $"give each service the line of its todo, such as {first.Name}: {RoutesOf(first)}",
        };
        return $"In its place, {lines} {Ingress}";
    }

    private static string RoutesOf(Statement statement)
    {
        var path = SettingOf(statement, "environment", "VIRTUAL_PATH")?.TrimEnd('/');
        var hosts = SettingOf(statement, "environment", "VIRTUAL_HOST")!
            .Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);
        // nginx-proxy takes the only port that a container exposes, and otherwise 80.
        var exposed = ExposedPortsOf(statement.Service);
        var port = SettingOf(statement, "environment", "VIRTUAL_PORT") ?? (exposed is [var only] ? only : "80");
        var lines = hosts.Select(host => $"'route \"{host}{path}\" to tcp{port}'");
        if (!exposed.Contains(port))
            lines = lines.Prepend($"port tcp{port} = {port}");
        return $"x-crux: [{string.Join(", ", lines)}]";
    }

    private static List<string> ExposedPortsOf(Node service)
    {
        var published = (service["ports"]?.Items ?? [])
            .Where(port => port["protocol"]?.Text != "udp")
            .Select(port => port["target"]);
        return
        [
            .. published
                .Concat(service["expose"]?.Items ?? [])
                .Where(port => port is { Text: not null, Secret: null })
                .Select(port => port!.Text!.Replace("/tcp", "", StringComparison.Ordinal))
                .Distinct(),
        ];
    }

    // A value that looks like a secret must not reach a message.
    private static string? SettingOf(Statement statement, string map, string key) =>
        statement.Service[map]?[key] is { Secret: null, Text: { Length: > 0 } text } ? text : null;
}
