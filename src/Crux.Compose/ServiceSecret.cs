using Crux.Contracts;

namespace Crux.Compose;

/// <summary>A secret that the list reads. It is no record, so that printing it shows no value.</summary>
public sealed class ServiceSecret(string api, string key, string? value)
{
    internal const string ShippedPrefix = ShippedSecrets.Prefix;

    /// <summary>The name of its service in the list.</summary>
    public string Api => api;

    /// <summary>The KEY of <c>${secret.KEY}</c>.</summary>
    public string Key => key;

    /// <summary>Null if the project does not have it, so that the operator must set it.</summary>
    public string? Value => value;

    /// <summary>Whether a key holds a file that is a secret only as a precaution. It belongs to the list's revision, and is not kept apart from it.</summary>
    public static bool IsShipped(string key) => ShippedSecrets.Has(key);
}
