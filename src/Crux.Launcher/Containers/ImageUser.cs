using System.Globalization;
using Crux.Contracts.Instances;
using Crux.Linux;

namespace Crux.Launcher.Containers;

/// <summary>Whom a container's processes run as, in the container's own numbers.</summary>
public sealed record ImageUser(uint User, uint Group, IReadOnlyList<uint> Groups, string Home)
{
    /// <summary>Looks an image's <c>USER</c> up in the lines of its <c>/etc/passwd</c> and <c>/etc/group</c>.</summary>
    /// <param name="isListed">Whether the text comes from a <c>user</c> line instead.</param>
    /// <exception cref="InstanceRefusedException">The image has no such user or group.</exception>
    public static ImageUser Find(string text, IEnumerable<string> passwd, IEnumerable<string> group, bool isListed)
    {
        var names = text.Split(':', 2);
        var name = names[0] is "" or "root" ? "0" : names[0];
        var groups = group.Select(line => line.Split(':')).Where(fields => fields.Length >= 4).ToList();
        var user = passwd
            .Select(line => line.Split(':'))
            .FirstOrDefault(fields => fields.Length >= 6 && (fields[0] == name || fields[2] == name));
        return names is [_, { Length: > 0 } chosen]
            ? new(
                Id(user?[2] ?? name),
                Id(groups.Find(fields => fields[0] == chosen)?[2] ?? chosen),
                [],
                user?[5] ?? "/"
            )
            : new(
                Id(user?[2] ?? name),
                Id(user?[3] ?? "0"),
                [
                    .. groups
                        .Where(fields => user is not null && fields[3].Split(',').Contains(user[0]))
                        .Select(fields => Id(fields[2])),
                ],
                user?[5] ?? "/"
            );

        uint Id(string number) =>
            uint.TryParse(number, NumberStyles.None, CultureInfo.InvariantCulture, out var id) && id < UserBlocks.Size
                ? id
                : throw new InstanceRefusedException(
                    $"{(isListed ? "The 'user'" : "The image's USER")} is '{text}', which is neither in the image's /etc/passwd and /etc/group "
                        + $"nor a number below {UserBlocks.Size}. Name another in a 'user' line."
                );
    }
}
