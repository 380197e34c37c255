using System.Buffers;
using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;
using System.Text.Unicode;
using Crux.Placement.Volumes;

namespace Crux.Backups.Volumes;

/// <summary>
/// What a walk of the volumes has found, with names and targets as bytes. It shows whether a copy has the same entries,
/// which the exit codes of <c>cp</c> and restic don't: restic before 0.16.1 replaces each byte of a link's target that is not UTF-8.
/// </summary>
internal sealed class TreeSurvey
{
    /// <summary>The kernel's limit is 4,095, and a copy has a few bytes before each path.</summary>
    public const int MaxPathBytes = 4_080;

    /// <summary>They travel in one message. Further links count as missing.</summary>
    private const int MaxRawLinkBytes = 2 << 20;

    private const int ShownLength = 60;

    private readonly EntrySplitter _splitter;
    private readonly ArrayBufferWriter<byte> _rawLinks = new();
    private byte[]? _head;
    private UInt128 _sum;

    public TreeSurvey() => _splitter = new(Take);

    /// <summary>
    /// Prints two fields for each entry, each ended by a NUL: its type, size and path, and its target. The type L stands for a path
    /// that is too long, and E for the end. Sockets are left out, as restic does. Any message means that something can't be read.
    /// </summary>
    public static string Script { get; } =
        $$"""
            export LC_ALL=C
            long=$(printf '%{{MaxPathBytes + 1}}s' '' | tr ' ' '?')
            { { find "$@" -path "$long*" -prune -printf 'L 0 %p\0\0' -o -type s \
                -o -type f -printf 'f %s %p\0\0' -o -printf '%y 0 %p\0%l\0'
              [ $? -gt 1 ] || printf 'E\0\0'
            } 2>&1 >&3 | grep -v ': No such file or directory$' >&2 || true; } 3>&1
            """;

    /// <summary>Whether the walk has come to its end.</summary>
    public bool IsComplete { get; private set; }

    /// <summary>See <see cref="Snapshot.TreeHash"/>. It does not depend on the order of the entries.</summary>
    public string Hash => $"{_sum:x32}";

    /// <summary>See <see cref="JobNews.RawLinks"/>.</summary>
    public ReadOnlyMemory<byte> RawLinks => _rawLinks.WrittenMemory;

    /// <summary>The entries that a snapshot can't hold. A folder counts once.</summary>
    public int MissingCount { get; private set; }

    /// <summary>Names the first of those, in sentences; null if there is none.</summary>
    public string? FirstMissing { get; private set; }

    /// <summary>The first link with the character that restic writes for a byte that is not UTF-8; null if there is none.</summary>
    public string? FirstAlteredLink { get; private set; }

    /// <summary>Takes the next piece of the script's output.</summary>
    public void Add(ReadOnlySpan<byte> output) => _splitter.Add(output);

    // Both ends of it, on one line.
    private static string Show(ReadOnlySpan<byte> path)
    {
        var text = string.Concat(Encoding.UTF8.GetString(path["./".Length..]).Select(c => char.IsControl(c) ? '?' : c));
        var runes = text.EnumerateRunes().ToList();
        return runes.Count <= 2 * ShownLength
            ? text
            : $"{string.Concat(runes.Take(ShownLength))}...{string.Concat(runes.TakeLast(ShownLength))}";
    }

    private void Take(ReadOnlySpan<byte> field)
    {
        if (_head is null)
        {
            _head = field.ToArray();
            return;
        }

        AddEntry(_head, field);
        _head = null;
    }

    private void AddEntry(ReadOnlySpan<byte> head, ReadOnlySpan<byte> target)
    {
        IsComplete = head is [(byte)'E'];
        if (head.IndexOf(" ./"u8) is not (>= 0 and var space))
            return;

        var path = head[(space + 1)..];
        if (head[0] == 'L')
        {
            NoteMissing($"The path {Show(path)} has over {MaxPathBytes} bytes. Shorten it.");
            return;
        }

        Span<byte> hash = stackalloc byte[SHA256.HashSizeInBytes];
        SHA256.HashData([.. head, 0, .. target], hash);
        _sum += BinaryPrimitives.ReadUInt128LittleEndian(hash);
        if (!Utf8.IsValid(target))
            AddRawLink(path, target);
        else if (target.IndexOf("\uFFFD"u8) >= 0)
            FirstAlteredLink ??= Show(path);
    }

    private void AddRawLink(ReadOnlySpan<byte> path, ReadOnlySpan<byte> target)
    {
        if (_rawLinks.WrittenCount < MaxRawLinkBytes)
            _rawLinks.Write([.. path, (byte)0, .. target, (byte)0]);
        else
            NoteMissing($"Too many links have a target that is not UTF-8, such as {Show(path)}.");
    }

    private void NoteMissing(string text)
    {
        MissingCount++;
        FirstMissing ??= text;
    }
}
