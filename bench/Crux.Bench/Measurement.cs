using System.Text.Json;
using Crux.System.Tests.Lab;

namespace Crux.Bench;

/// <summary>One run of the load program in a measuring verb: its last line, as JSON.</summary>
internal static class Measurement
{
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(2);

    /// <summary>
    /// The settings with which the runtime runs any service. The load program otherwise holds optimising back for as long as anything new is called
    /// (Directory.Build.props and its project say why), and code that isn't optimised yet costs four times as much.
    /// </summary>
    public static IReadOnlyDictionary<string, string> AsAnyService { get; } = new Dictionary<string, string> { ["DOTNET_TieredPGO"] = "1", ["DOTNET_TC_CallCountingDelayMs"] = "64" };

    public static async Task<JsonElement> RunAsync(FulcrumHost node, string verb, IEnumerable<string> arguments, CancellationToken cancellationToken, IReadOnlyDictionary<string, string>? environment = null)
    {
        var process = node.Host.Start($"measure-{verb}", Programs.Load, [verb, "--socket", node.Socket, .. arguments], environment);
        if (await process.WaitForExitAsync(Limit, cancellationToken) != 0)
            throw new InvalidOperationException($"The measurement broke.\n{process.Story}");
        return JsonElement.Parse(process.LastLine);
    }
}
