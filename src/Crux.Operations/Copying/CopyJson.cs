namespace Crux.Operations.Copying;

/// <summary>A copy that has ended well.</summary>
/// <param name="Instance">As <c>crux ps</c> shows it.</param>
/// <param name="ArchiveBytes">The length of the tar archive that has travelled.</param>
[AnswerOf("cp")]
public sealed record CopyJson(string Instance, string Node, long ArchiveBytes);
