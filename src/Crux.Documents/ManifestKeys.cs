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

    /// <summary>Written with each change of a manifest and each deletion of something that an apply may have staged.</summary>
    public const string Lock = "crux/manifests-lock";

    /// <summary>Followed by a version; the value is that manifest. The current one is among them, or is added shortly after its commit.</summary>
    public static string HistoryOf(string app) => $"{History}{app}/";

    /// <summary>Followed by a reference; the value is the encrypted secret.</summary>
    public static string SecretsOf(string app) => $"{Secrets}{app}/";
}
