namespace Crux.Cli.Monitoring;

/// <summary>The answer of <c>crux node disk</c>.</summary>
/// <param name="FreedBytes">Null without <c>--prune</c>.</param>
[AnswerOf("node disk")]
internal sealed record NodeDiskJson(
    string Node,
    string Folder,
    long TotalBytes,
    long FreeBytes,
    long? FreedBytes,
    List<DiskUserJson> Users
);
