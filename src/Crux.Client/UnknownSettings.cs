using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Logging;

namespace Crux.Client;

/// <summary>Warns once of each key in section <c>Crux</c> that nothing reads. Thread-safe.</summary>
internal sealed partial class UnknownSettings(Action<string> warn)
{
    private const string Warning = "Crux:{Key} is not a setting and has no effect: check its spelling.";

    // The daemon and the CLI read these from the same section and environment.
    private static readonly string[] OthersKeys =
    [
        "Flock",
        "Bloc",
        "FlockFile",
        "Address",
        "Port",
        "Ranges",
        "Contacts",
        "Name",
        "Rack",
        "StateDirectory",
        "Identities",
        "SocketRole",
        "SocketGroupRole",
        "KeyPeriod",
        "Precedence",
        "List",
        "Launcher",
        "Consent",
        "Dns",
        "InstanceNetwork",
        "Files",
        "Metrics",
        "S3",
        "Etcd",
        "Host",
        "Horde",
        "Operator_Key",
    ];

    private readonly Lock _lock = new();
    private readonly HashSet<string> _quiet = new(
        [
            .. OthersKeys,
            .. typeof(CruxClientOptions)
                .GetProperties()
                .Concat(typeof(CruxServiceOptions).GetProperties())
                .Select(property => property.Name),
        ],
        StringComparer.OrdinalIgnoreCase
    );

    /// <summary>For a program without logging.</summary>
    public static UnknownSettings OnStandardError { get; } =
        new(key => Console.Error.WriteLine($"warn: {Warning.Replace("{Key}", key, StringComparison.Ordinal)}"));

    public static UnknownSettings In(ILoggerFactory logging) =>
        new(key => Log(logging.CreateLogger("Crux.Client.Settings"), key));

    public void Check(IConfiguration section)
    {
        string[] unknown;
        lock (_lock)
            unknown = [.. section.GetChildren().Select(child => child.Key).Where(_quiet.Add)];
        Array.ForEach(unknown, warn);
    }

    [LoggerMessage(EventId = 5015, Level = LogLevel.Warning, Message = Warning)]
    private static partial void Log(ILogger logger, string key);
}
