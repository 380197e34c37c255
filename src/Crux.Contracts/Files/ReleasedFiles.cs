using System.Globalization;
using System.Text;
using Crux.Contracts.Info;

namespace Crux.Contracts.Files;

/// <summary>The entries in group info that have a file deleted once nothing refers to it.</summary>
/// <remarks>A file is never deleted merely because no reference is found: an empty or restored store would then delete everything.</remarks>
public static class ReleasedFiles
{
    /// <summary>Followed by the digits of the checksum. The value is the time of the release, in decimal Unix seconds.</summary>
    public const string Prefix = "crux/pastiche/v1/released/";

    /// <summary>The write that releases a file. Commit it with, or after, the deletion of the reference.</summary>
    public static InfoWrite Release(Checksum sum, DateTimeOffset now) =>
        new(Prefix + sum.Hex, Encoding.ASCII.GetBytes(now.ToUnixTimeSeconds().ToString(CultureInfo.InvariantCulture)));
}
