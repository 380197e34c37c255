using Crux.Compose.Reading;

namespace Crux.Compose.Translating;

/// <summary>Finds the service that builds an image. Under the same name, a registry may have a stranger's.</summary>
internal static class BuiltImages
{
    /// <summary>Whether a service's own image is built, and not pulled.</summary>
    public static bool IsBuilt(Node service) =>
        service["build"] is not null && (service["image"] is null || service["pull_policy"]?.Text != "always");

    /// <summary>The name of the service that builds this image; null if none does.</summary>
    public static string? FindBuilder(string image, string project, IEnumerable<KeyValuePair<string, Node>> services)
    {
        var wanted = Normalize(image);
        return services
            .FirstOrDefault(it =>
                IsBuilt(it.Value) && TagsOf(it.Value, project, it.Key).Select(Normalize).Contains(wanted)
            )
            .Key;
    }

    /// <summary>The names that Compose gives a service's build.</summary>
    public static IEnumerable<string> TagsOf(Node service, string project, string name) =>
        [
            service["image"]?.Text is { Length: > 0 } image ? image : $"{project}-{name}".ToLowerInvariant(),
            .. (service["build"]?["tags"]?.Items ?? []).Select(tag => tag.Text).OfType<string>(),
        ];

    // As Docker compares names: nginx is docker.io/library/nginx:latest.
    private static string Normalize(string image)
    {
        foreach (var prefix in (string[])["docker.io/", "index.docker.io/", "library/"])
            image = image.StartsWith(prefix, StringComparison.Ordinal) ? image[prefix.Length..] : image;
        return image.EndsWith(":latest", StringComparison.Ordinal) ? image[..^":latest".Length] : image;
    }
}
