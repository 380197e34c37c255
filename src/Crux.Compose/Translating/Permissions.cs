using System.Globalization;
using Crux.Compose.Reading;

namespace Crux.Compose.Translating;

/// <summary>Reads the modes and owners of Compose, and writes those of khan.</summary>
internal static class Permissions
{
    public const int MaxFileMode = 0x1FF,
        MaxDirectoryMode = 0xFFF;

    /// <summary>The words for a mode, with a space before them; empty if none is given.</summary>
    /// <remarks>As in Compose, text is octal, and a number is what YAML has made of it: 0440 is octal, and 440 is not.</remarks>
    public static string ModeText(Node? mode, int max)
    {
        if (mode is null)
            return "";
        var text = mode.AsPlain("mode");
        var isOctal = text.Length is > 0 and <= 5 && text.All(digit => digit is >= '0' and <= '7');
        var bits =
            mode.Written is not null ? Units.Whole(mode, "mode")
            : isOctal ? Convert.ToInt32(text, 8)
            : int.MaxValue;
        return bits <= max
            ? $" mode {Convert.ToString(bits, 8).PadLeft(4, '0')}"
            : throw mode.Wrong(
                "mode",
                $"octal with a leading zero, such as 0440, and at most 0{Convert.ToString(max, 8)}"
            );
    }

    /// <summary>The same for an owner. If only one of the numbers is given, the other is root's.</summary>
    public static string OwnerText(Node? user, Node? group) =>
        (user ?? group) is null ? "" : $" owner \"{IdOf(user, "uid")}:{IdOf(group, "gid")}\"";

    private static ushort IdOf(Node? id, string key) =>
        id is null ? (ushort)0
        : ushort.TryParse(id.AsPlain(key), NumberStyles.None, CultureInfo.InvariantCulture, out var number) ? number
        : throw id.Wrong(key, $"a number up to {ushort.MaxValue}");
}
