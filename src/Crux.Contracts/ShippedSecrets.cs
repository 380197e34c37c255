namespace Crux.Contracts;

/// <summary>The secrets that hold a project's files only as a precaution. They belong to a list's revisions, and are not kept apart from them.</summary>
public static class ShippedSecrets
{
    public const string Prefix = "shipped.";

    public static bool Has(string key) => key.StartsWith(Prefix, StringComparison.Ordinal);
}
