using System.Globalization;
using System.Text;
using Crux.Contracts.Instances;
using Crux.Linux;

namespace Crux.Launcher.Containers;

/// <summary>Whom a container's processes run as, in the container's own numbers.</summary>
public sealed record ImageUser(uint User, uint Group, IReadOnlyList<uint> Groups, string Home)
{
    /// <summary>A longer list of users or groups is ignored.</summary>
    private const int MaxTableBytes = 1 << 20;

    /// <summary>The lines of an <c>/etc/passwd</c> or an <c>/etc/group</c>.</summary>
    public static string[] ReadTable(FileStream file)
    {
        if (file.Length > MaxTableBytes)
            return [];
        var bytes = new byte[file.Length];
        var count = file.ReadAtLeast(bytes, bytes.Length, throwOnEndOfStream: false);
        return Encoding.UTF8.GetString(bytes, 0, count).Split(['\r', '\n'], StringSplitOptions.RemoveEmptyEntries);
    }

    /// <summary>Looks an image's <c>USER</c> up in the lines of its <c>/etc/passwd</c> and <c>/etc/group</c>.</summary>
    /// <param name="isListed">Whether the text comes from a <c>user</c> line instead.</param>
    /// <param name="added">Further groups, by name or by number.</param>
    /// <exception cref="InstanceRefusedException">The image has no such user or group.</exception>
    public static ImageUser Find(
        string text,
        IEnumerable<string> passwd,
        IEnumerable<string> group,
        bool isListed,
        IEnumerable<string>? added = null
    )
    {
        var names = text.Split(':', 2);
        var name = names[0] is "" or "root" ? "0" : names[0];
        var groups = group.Select(line => line.Split(':')).Where(fields => fields.Length >= 4).ToList();
        var user = passwd
            .Select(line => line.Split(':'))
            .FirstOrDefault(fields => fields.Length >= 6 && (fields[0] == name || fields[2] == name));
        var chosen = names is [_, { Length: > 0 } given] ? given : null;
        var uid = Id(user?[2] ?? name);
        var gid = chosen is null ? Id(user?[3] ?? "0") : Id(NumberOf(chosen));
        // With a chosen group, the user's own memberships don't count.
        var memberships = groups
            .Where(fields => chosen is null && user is not null && fields[3].Split(',').Contains(user[0]))
            .Select(fields => Id(fields[2]));
        return new(
            uid,
            gid,
            [.. memberships.Concat((added ?? []).Select(AddedId)).Prepend(gid).Distinct()],
            user?[5] ?? "/"
        );

        string NumberOf(string group) => groups.Find(fields => fields[0] == group)?[2] ?? group;

        uint AddedId(string group) =>
            Parse(NumberOf(group))
            ?? throw new InstanceRefusedException(
                $"The group '{group}' is neither in the image's /etc/group nor a number below {UserBlocks.Size}. Name another."
            );

        uint Id(string number) =>
            Parse(number)
            ?? throw new InstanceRefusedException(
                $"{(isListed ? "The 'user'" : "The image's USER")} is '{text}', which is neither in the image's /etc/passwd and /etc/group "
                    + $"nor a number below {UserBlocks.Size}. Name another in a 'user' line."
            );
    }

    /// <summary>Whether this user may read a file of that owner and mode.</summary>
    public bool MayRead(OwnerSpec owner, UnixFileMode mode) =>
        User == 0
        || mode.HasFlag(
            owner.User == User ? UnixFileMode.UserRead
            : Groups.Contains(owner.Group) ? UnixFileMode.GroupRead
            : UnixFileMode.OtherRead
        );

    private static uint? Parse(string number) =>
        uint.TryParse(number, NumberStyles.None, CultureInfo.InvariantCulture, out var id) && id < UserBlocks.Size
            ? id
            : null;
}
