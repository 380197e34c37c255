namespace Crux.Khan.Model;

/// <summary>What a block says about the program's network.</summary>
public sealed record NetworkSettings
{
    /// <summary>The settings of a block that says nothing.</summary>
    public static NetworkSettings Default { get; } = new();

    /// <summary>Whether each instance has a network namespace of its own.</summary>
    public bool IsPrivate { get; init; }

    /// <summary>One for each <c>port</c> line with <c>udp</c> or <c>publish</c>.</summary>
    public IReadOnlyList<PortOptions> Ports { get; init; } = [];

    /// <summary>Host names that lead to other services.</summary>
    public IReadOnlyList<(string Service, string Name)> Names { get; init; } = [];

    /// <summary>How long open connections may delay the stop signal; null if the block does not say.</summary>
    public TimeSpan? DrainWithin { get; init; }

    /// <summary>The options of a port; null if its line has none.</summary>
    public PortOptions? OptionsOf(string port) => Ports.FirstOrDefault(options => options.Name == port);
}
