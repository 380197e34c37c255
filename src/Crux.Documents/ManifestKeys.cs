namespace Crux.Documents;

/// <summary>The keys of manifests and secrets in group info.</summary>
public static class ManifestKeys
{
    /// <summary>Followed by an application's name; the value is its current <see cref="Manifest"/>.</summary>
    public const string Current = "crux/manifests/";

    /// <summary>The encrypted secrets of all applications.</summary>
    public const string Secrets = "crux/secrets/";

    /// <summary>The kept versions of all manifests.</summary>
    public const string History = "crux/manifest-history/";

    /// <summary>Followed by a version; the value is that manifest. The current one is among them.</summary>
    public static string HistoryOf(string app) => $"{History}{app}/";

    /// <summary>Followed by a reference; the value is the encrypted secret.</summary>
    public static string SecretsOf(string app) => $"{Secrets}{app}/";
}
