namespace Crux.Client;

/// <summary>How <see cref="CruxManifestConfiguration.AddCruxManifest"/> reads a manifest.</summary>
public sealed class CruxManifestOptions
{
    /// <summary>The node's Unix socket. Default: the setting <c>Crux:Socket</c>, or else <see cref="CruxClientOptions.DefaultSocket"/>.</summary>
    public string? Socket { get; set; }

    /// <summary>How long the start waits for the first values. Default 30 s.</summary>
    public TimeSpan StartTimeout { get; set; } = TimeSpan.FromSeconds(30);

    /// <summary>Whether the application starts without its manifest: at once if there is no node, and otherwise after <see cref="StartTimeout"/>. Default false.</summary>
    public bool Optional { get; set; }

    /// <summary>Is told why a running application does not get newer values. Default: a line on standard error.</summary>
    public Action<string> OnProblem { get; set; } =
        problem => Console.Error.WriteLine($"warn: Crux manifest: {problem}");
}
