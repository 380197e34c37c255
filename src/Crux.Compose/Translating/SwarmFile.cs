using Crux.Compose.Reading;

namespace Crux.Compose.Translating;

/// <summary>Tells a stack for Swarm from a project for Compose. Swarm restarts every service by default, also a script that has succeeded.</summary>
internal static class SwarmFile
{
    /// <summary>The keys of <c>deploy</c> that only Swarm obeys.</summary>
    private static readonly string[] SwarmKeys = ["rollback_config", "endpoint_mode", "labels"];

    /// <summary>Whether it has something that only Swarm obeys, and nothing that only Compose does.</summary>
    public static bool Is(Node root)
    {
        var services = root["services"]?.Fields?.Values.ToList() ?? [];
        if (services.Exists(IsOnlyForCompose))
            return false;
        var hasOverlay = root["networks"]?.Fields?.Values.Any(network => network["driver"]?.Text == "overlay") is true;
        if (hasOverlay || services.Exists(service => SwarmKeys.Any(key => service["deploy"]?[key] is not null)))
            return true;

        // The other keys may have been added for Crux, to a file whose author relies on keys that Swarm ignores.
        if (services.Exists(service => (service["restart"] ?? service["container_name"]) is not null))
            return false;
        var isVersion3 = root["version"]?.Text is ['3', ..];
        return services.Exists(service => service["deploy"] is { } deploy && IsForCluster(deploy, isVersion3));
    }

    private static bool IsForCluster(Node deploy, bool isVersion3)
    {
        var update = deploy["update_config"];
        if ((deploy["placement"] ?? deploy["mode"] ?? update?["parallelism"] ?? update?["delay"]) is not null)
            return true;
        // Swarm demanded that version, and the Compose of that time ignored all of 'deploy'.
        return isVersion3 && (deploy["replicas"] ?? deploy["restart_policy"] ?? update) is not null;
    }

    // 'docker stack deploy' refuses these.
    private static bool IsOnlyForCompose(Node service) =>
        service["profiles"] is not null
        || service["depends_on"]?.Fields?.Values.Any(it => it["condition"]?.Text is not (null or "service_started"))
            is true
        || (service["build"] is not null && service["image"] is null);
}
