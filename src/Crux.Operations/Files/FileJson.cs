using Crux.Pastiche;

namespace Crux.Operations.Files;

/// <summary>A file and the names of its holders; the answer of <c>crux files where</c>.</summary>
[AnswerOf("files where")]
public sealed record FileJson(string Checksum, long SizeBytes, int Copies, IReadOnlyList<string> Holders, bool Pinned)
{
    public static FileJson Of(FileLocation file) =>
        new(
            file.Checksum,
            file.SizeBytes,
            file.Holders.Count + file.MoreHolders,
            [.. Sorted(file).Select(holder => holder.Name)],
            ((FileMarks)file.Marks).HasFlag(FileMarks.Pinned)
        );

    public static IEnumerable<Holder> Sorted(FileLocation file) =>
        file.Holders.OrderBy(holder => holder.Name, NaturalOrder.Instance);
}
