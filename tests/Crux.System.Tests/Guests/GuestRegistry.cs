using Crux.System.Tests.Networks;
using Crux.System.Tests.Running;

namespace Crux.System.Tests.Guests;

/// <summary>A registry on the operator's machine that stands in for the public ones.</summary>
internal static class GuestRegistry
{
    /// <param name="images">Each with its name on the registry, and what writes its OCI layout into a folder.</param>
    public static async Task StartAsync(GuestSite site, IEnumerable<(string Tag, Action<string> Build)> images)
    {
        var settings = Directory.CreateDirectory(Path.Combine(site.Folder, "home/.config/containers")).FullName;
        File.WriteAllText(Path.Combine(settings, "registries.conf"), NetworkSite.Mirrors);
        var registry = Path.Combine(site.Folder, "registry");
        File.WriteAllText($"{registry}.yml", LabRegistry.SettingsFor(registry));
        site.Start("client", "docker-registry", "serve", $"{registry}.yml");
        foreach (var (tag, build) in images)
        {
            var layout = Path.Combine(site.Folder, $"image-{tag.Split('/', ':')[^2]}");
            build(layout);
            var target = $"docker://{LabRegistry.Address}/{tag}";
            await site.DoAsync(
                "client",
                "skopeo",
                "copy",
                "--retry-times=3",
                "--dest-tls-verify=false",
                $"oci:{layout}",
                target
            );
        }
    }
}
