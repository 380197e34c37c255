namespace Crux.Cli.Contexts;

/// <summary>The way to one flock. It has a host or a socket, and the absolute path of a key: never the key.</summary>
internal sealed record NamedContext(
    string Name,
    string? Host,
    string? Socket,
    string? OperatorKey,
    string? NodeId,
    string? Horde
);
