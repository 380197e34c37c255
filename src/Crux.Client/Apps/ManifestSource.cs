using Microsoft.Extensions.Configuration;

namespace Crux.Client.Apps;

/// <summary>The manifest among the sources of a configuration.</summary>
internal sealed class ManifestSource(AppLink link, CruxManifestOptions options) : IConfigurationSource
{
    public IConfigurationProvider Build(IConfigurationBuilder builder) =>
        new ManifestProvider(link, options, new ConfigurationLayers(builder, this));
}
