using System.CommandLine;
using Crux.Daemon.Memory;
using Crux.Ingress;

namespace Crux.Daemon.Instances;

/// <summary><c>fulcrum gateway</c>: what the launcher starts to carry the connections of <c>uses</c>.</summary>
internal static class GatewayCommand
{
    public static Command Create()
    {
        var launcher = new Option<string>("--launcher")
        {
            Description = "The launcher's folder.",
            HelpName = "DIRECTORY",
            Required = true,
        };
        var folder = new Option<string>("--folder")
        {
            Description = "The node's folder for its gateway.",
            HelpName = "DIRECTORY",
            Required = true,
        };
        var command = new Command(
            "gateway",
            "Carries the connections of 'uses', 'crux connect' and routes. The launcher starts it when the node needs it."
        )
        {
            launcher,
            folder,
        };
        command.Hidden = true;
        command.SetAction(
            async (parsed, asked) =>
            {
                // Before the first socket. The thread that sees a socket's event then handles it, as in nginx: ADR 0130.
                Environment.SetEnvironmentVariable("DOTNET_SYSTEM_NET_SOCKETS_INLINE_COMPLETIONS", "1");
                using var trimming = new TrimDriver();
                try
                {
                    await IngressGateway.RunAsync(
                        parsed.GetRequiredValue(launcher),
                        parsed.GetRequiredValue(folder),
                        asked
                    );
                    return ExitCode.Ok;
                }
                catch (Exception problem)
                    when (problem is IOException or UnauthorizedAccessException or OperationCanceledException)
                {
                    await parsed.InvocationConfiguration.Error.WriteLineAsync(
                        $"{DateTimeOffset.UtcNow:u} {problem.Message}",
                        CancellationToken.None
                    );
                    return ExitCode.Refused;
                }
            }
        );
        return command;
    }
}
