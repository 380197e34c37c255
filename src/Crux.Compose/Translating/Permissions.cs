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
            ? ModeText(bits)
            : throw mode.Wrong(
                "mode",
                $"octal with a leading zero, such as 0440, and at most 0{Convert.ToString(max, 8)}"
            );
    }

    /// <summary>The words for the mode and the owner of a copy of this file.</summary>
    /// <remarks>A file that all may read belongs to root, so that the list is the same from each operator's checkout.</remarks>
    public static string AccessText(FileEntry file)
    {
        const int AtMostListable = 0x1ED;
        if (file.Mode is not { } bits)
            return "";
        if (IsPublic(file))
            return $"{ModeText((int)bits & AtMostListable)} owner \"0:0\"";
        var mode = ModeText((int)bits & MaxFileMode);
        // A container has no higher uids, so such a file belongs to its user.
        return Math.Max(file.Owner.User, file.Owner.Group) > ushort.MaxValue
            ? mode
            : $"{mode} owner \"{file.Owner.User}:{file.Owner.Group}\" readable";
    }

    public static bool IsPublic(FileEntry file) => file.Mode?.HasFlag(UnixFileMode.OtherRead) is not false;

    /// <summary>The words for an owner. If only one of the numbers is given, the other is root's.</summary>
    public static string OwnerText(Node? user, Node? group) =>
        (user ?? group) is null ? "" : $" owner \"{IdOf(user, "uid")}:{IdOf(group, "gid")}\"";

    private static string ModeText(long bits) => $" mode {Convert.ToString(bits, 8).PadLeft(4, '0')}";

    private static ushort IdOf(Node? id, string key) =>
        id is null ? (ushort)0
        : ushort.TryParse(id.AsPlain(key), NumberStyles.None, CultureInfo.InvariantCulture, out var number) ? number
        : throw id.Wrong(key, $"a number up to {ushort.MaxValue}");
}
