using System.Text.Json;
using Crux.Contracts.Instances;

namespace Crux.Operations.Monitoring;

/// <summary>The answer of <c>crux node disk</c>.</summary>
/// <param name="FreedBytes">Null without <c>--prune</c>.</param>
[AnswerOf("node disk")]
public sealed record NodeDiskJson(
    string Node,
    string Folder,
    long TotalBytes,
    long FreeBytes,
    long? FreedBytes,
    List<DiskUserJson> Users
)
{
    public static NodeDiskJson Of(MeasuredDisk disk)
    {
        var use = disk.Reply.Use;
        return new(
            disk.Reply.Node,
            use.Folder,
            use.TotalBytes,
            use.FreeBytes,
            disk.IsPruned ? use.FreedBytes : null,
            [.. use.Users.Select(ToJson)]
        );
    }

    private static DiskUserJson ToJson(DiskUser user) =>
        new(
            JsonNamingPolicy.KebabCaseLower.ConvertName(user.Kind.ToString()),
            user.Name,
            user.Bytes,
            user.LogBytes,
            user.VolumeBytes
        );
}
