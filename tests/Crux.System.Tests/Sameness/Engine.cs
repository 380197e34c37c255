namespace Crux.System.Tests.Sameness;

/// <summary>What a user types for Docker or for Crux. In a command, <c>{0}</c> stands for a service.</summary>
/// <param name="RunAsync">Runs a script in the project's folder, demands success, and returns its output.</param>
internal sealed record Engine(
    string Folder,
    Func<string, Task<string>> RunAsync,
    string Up,
    string Logs,
    string Exec,
    string Restart,
    string HasEnded,
    string IsUnhealthy
)
{
    public static Engine Docker(string folder, Func<string, Task<string>> run) =>
        new(
            folder,
            run,
            Up: "docker-compose --progress quiet up --detach --wait",
            Logs: "docker-compose logs --no-log-prefix {0}",
            Exec: "docker-compose exec -T {0}",
            Restart: "docker-compose restart {0}",
            HasEnded: "docker-compose ps --status exited --services | grep -x {0}",
            IsUnhealthy: "docker-compose ps {0} | grep -w unhealthy"
        );

    public static Engine Crux(string folder, Func<string, Task<string>> run, string project) =>
        new(
            folder,
            run,
            Up: "crux apply compose.yaml --wait",
            Logs: $"crux logs --tail 5000 {project}-{{0}}",
            Exec: $"crux exec {project}-{{0}} --",
            Restart: $"crux restart {project}-{{0}} --wait",
            HasEnded: $"crux ps {project}-{{0}} | grep -w failed",
            IsUnhealthy: $"crux ps {project}-{{0}} | grep -w unhealthy"
        );

    public static string For(string command, string service) =>
        command.Replace("{0}", service, StringComparison.Ordinal);

    /// <summary>Repeats a command until it succeeds, and returns the output of its last run.</summary>
    public Task<string> UntilAsync(string command) =>
        RunAsync(
            $$"""
            for try in $(seq 300); do
              if output=$({ {{command}}; } 2>&1); then echo "$output"; exit; fi
              sleep 0.2
            done
            echo "$output"; exit 1
            """
        );
}
