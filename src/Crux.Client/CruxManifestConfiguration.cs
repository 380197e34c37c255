using Crux.Client.Apps;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Configuration.CommandLine;
using Microsoft.Extensions.Configuration.EnvironmentVariables;

namespace Crux.Client;

/// <summary>Makes an application's manifest a layer of its configuration.</summary>
public static class CruxManifestConfiguration
{
    /// <summary>
    /// Adds the manifest's values and secrets, above <c>appsettings.json</c> and below the environment and the command line.
    /// They are reloaded when the operator changes them, and stay as they are while the node or the store is away.
    /// </summary>
    /// <param name="app">The application's api name, such as <c>shop4</c>. Default: the name that Crux started the process under (<c>Crux:ClientName</c>), or else the program's.</param>
    /// <exception cref="InvalidOperationException">The manifest can't be read when the configuration is loaded. The message says why.</exception>
    public static IConfigurationBuilder AddCruxManifest(
        this IConfigurationBuilder builder,
        string? app = null,
        Action<CruxManifestOptions>? configure = null
    )
    {
        ArgumentNullException.ThrowIfNull(builder);
        var options = new CruxManifestOptions();
        configure?.Invoke(options);
        // A host adds prefixed variables and the command line before its files too, so the last source of each kind counts.
        var sources = builder.Sources.ToList();
        int[] above =
        [
            sources.FindLastIndex(source => source is EnvironmentVariablesConfigurationSource { Prefix: null or "" }),
            sources.FindLastIndex(source => source is EnvironmentVariablesConfigurationSource),
            sources.FindLastIndex(source => source is CommandLineConfigurationSource),
            sources.Count,
        ];
        builder.Sources.Insert(
            above.Where(index => index >= 0).Min(),
            new ManifestSource(AppLink.Of(builder as IConfiguration, app, options.Socket), options)
        );
        return builder;
    }
}
