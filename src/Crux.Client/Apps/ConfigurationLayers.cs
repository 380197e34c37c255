using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Configuration.CommandLine;
using Microsoft.Extensions.Configuration.EnvironmentVariables;
using Microsoft.Extensions.Configuration.Memory;

namespace Crux.Client.Apps;

/// <summary>Names the layers of a configuration that have a key. Their values never leave the process.</summary>
internal sealed class ConfigurationLayers(IConfigurationBuilder builder, IConfigurationSource ownSource)
{
    /// <summary>The layer that counts comes first.</summary>
    public List<string> Find(string key, IConfigurationProvider own)
    {
        var layers = builder is IConfigurationRoot root
            ? root.Providers.Select(provider => NameIfSet(provider, key))
            : builder.Sources.Select(source => source == ownSource ? NameIfSet(own, key) : Reread(source, key));
        return [.. layers.OfType<string>().Reverse().Distinct()];
    }

    private static string? NameIfSet(IConfigurationProvider provider, string key) =>
        !provider.TryGet(key, out _)
            ? null
            : provider switch
            {
                ManifestProvider => "manifest",
                CommandLineConfigurationProvider => "command line",
                EnvironmentVariablesConfigurationProvider => "environment",
                FileConfigurationProvider file => $"file {file.Source.Path}",
                MemoryConfigurationProvider => "code",
                _ => provider.GetType().Name,
            };

    // A plain builder does not keep its providers, so the sources that can safely be read twice are read again.
    private string? Reread(IConfigurationSource source, string key)
    {
        if (
            source
            is not (
                CommandLineConfigurationSource
                or EnvironmentVariablesConfigurationSource
                or MemoryConfigurationSource
                or FileConfigurationSource
            )
        )
            return null;
        var provider = source.Build(builder);
        using (provider as IDisposable)
        {
            provider.Load();
            return NameIfSet(provider, key);
        }
    }
}
