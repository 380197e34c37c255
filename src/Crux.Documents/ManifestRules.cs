using System.Text;

namespace Crux.Documents;

/// <summary>What a manifest may hold. Each problem is a clause without a full stop, and never repeats a value.</summary>
public static class ManifestRules
{
    /// <summary>The longest key, in characters.</summary>
    public const int MaxKeyLength = 256;

    /// <summary>The largest value or secret, in UTF-8.</summary>
    public const int MaxValueBytes = 32 << 10;

    /// <summary>The most plain values of one application.</summary>
    public const int MaxValues = 2048;

    /// <summary>The most secrets of one application.</summary>
    public const int MaxSecrets = 1_024;

    /// <summary>The most services that may read another's secrets.</summary>
    public const int MaxAllowedServices = 256;

    /// <summary>The largest manifest, not counting the text of its secrets.</summary>
    public const int MaxBytes = 128 << 10;

    /// <summary>How many versions are kept, with their secrets.</summary>
    public const int KeptVersions = 32;

    /// <summary>Stands for every node among the allowed ones.</summary>
    public const string AllNodes = "*";

    /// <summary>Compares keys as .NET's configuration does: without case, and with <c>__</c> equal to <c>:</c>.</summary>
    public static IEqualityComparer<string> KeyComparer { get; } =
        EqualityComparer<string>.Create(
            (left, right) => PathOf(left!).Equals(PathOf(right!), StringComparison.OrdinalIgnoreCase),
            key => PathOf(key).GetHashCode(StringComparison.OrdinalIgnoreCase)
        );

    /// <summary>A key as a path of .NET's configuration.</summary>
    public static string PathOf(string key) => key.Replace("__", ":", StringComparison.Ordinal);

    /// <summary>What is wrong with a key or its value; null if nothing is.</summary>
    public static string? FindProblem(string key, string value)
    {
        if (key.Length is 0 or > MaxKeyLength)
            return $"a key needs 1 to {MaxKeyLength} characters";
        if (key.Any(it => it == '=' || char.IsControl(it)) || key.Trim() != key)
            return "a key can't contain '=' or control characters, or start or end with a space";
        if (Encoding.UTF8.GetByteCount(value) > MaxValueBytes)
            return $"the value of '{key}' is larger than {MaxValueBytes >> 10} KiB; store large data with 'crux files put'";
        return value.Contains('\0', StringComparison.Ordinal)
            ? $"the value of '{key}' contains a NUL character; encode binary data in base64"
            : null;
    }

    /// <summary>What is wrong with a manifest; null if nothing is.</summary>
    public static string? FindProblem(ManifestBody body)
    {
        if (!NameRules.Holds(body.App) || body.Version < 1)
            return $"it needs a version, and a name of {NameRules.InWords}";
        if (body.Values.Count > MaxValues || body.Secrets.Count > MaxSecrets || body.CalculateSize() > MaxBytes)
            return $"a manifest has at most {MaxValues} values, {MaxSecrets} secrets and {MaxBytes >> 10} KiB";
        if (
            body.AllowedServices.Count > MaxAllowedServices
            || body.AllowedServices.Any(service =>
                !NameRules.Holds(service) || HordeNames.HordeOf(service) != HordeNames.HordeOf(body.App)
            )
        )
            return $"secrets can be shared with at most {MaxAllowedServices} services, which must be in the same horde";
        var seen = new HashSet<string>(KeyComparer);
        return body
            .Values.Concat(body.Secrets)
            .Select(pair =>
                FindProblem(pair.Key, pair.Value) ?? (seen.Add(pair.Key) ? null : $"it has the key '{pair.Key}' twice")
            )
            .FirstOrDefault(problem => problem is not null);
    }
}
