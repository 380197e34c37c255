using System.Security.Cryptography;
using System.Text;

namespace Crux.Khan.Model;

/// <summary>A <c>mount</c> line.</summary>
/// <param name="Source">A file or a directory of the node.</param>
/// <param name="Target">Its path in the container.</param>
public sealed record MountLine(string Source, string Target, bool IsReadOnly)
{
    private const int MaxLabelLength = 24;
    private const int HashBytes = 3;

    /// <summary>Whether the path is the same on every node, and safe for several writers.</summary>
    public bool IsShared { get; init; }

    /// <summary>Whether the instance's snapshots hold it: <c>snapshot</c> or <c>snapshot never</c>; null if the line does not say.</summary>
    public bool? IsSaved { get; init; }

    /// <summary>Whether the program may keep data there that only this node has.</summary>
    public bool IsStorage => !IsReadOnly && !IsShared;

    /// <summary>The last part of its id in <c>crux volume ls</c>. It depends only on the source, and is stored.</summary>
    public string Name
    {
        get
        {
            var lastPart = Source[(Source.LastIndexOf('/') + 1)..];
            var label = string.Concat(lastPart.Where(char.IsAsciiLetterOrDigit).Take(MaxLabelLength));
            var hash = Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(Source)).AsSpan(0, HashBytes));
            return label.Length > 0 ? $"mount-{label}-{hash}" : $"mount-{hash}";
        }
    }

    /// <summary>Whether a <see cref="Name"/> is that of a source with the same last part, as after a project has moved.</summary>
    public bool ResemblesName(string name) =>
        name.Length == Name.Length && name.StartsWith(Name[..^(2 * HashBytes)], StringComparison.Ordinal);

    /// <summary>Whether a name has the form of a <see cref="Name"/>.</summary>
    public static bool IsName(string name) =>
        name.StartsWith("mount-", StringComparison.Ordinal)
        && name.Split('-')[^1] is { Length: 2 * HashBytes } hash
        && hash.All(char.IsAsciiHexDigitLower);

    /// <summary>Whether two absolute paths are the same, or one is below the other.</summary>
    public static bool Overlap(string one, string other) =>
        $"{one}/".StartsWith($"{other}/", StringComparison.Ordinal)
        || other.StartsWith($"{one}/", StringComparison.Ordinal);
}
