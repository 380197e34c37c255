using System.Security.Cryptography;
using System.Text;
using Crux.Plumbing;
using Crux.Scheduling;
using Crux.Scheduling.Dean;
using Google.Protobuf;

namespace Crux.Placement.Dean;

/// <summary>The file <c>dean/share</c> in the flock's state folder: a <see cref="StoredShare"/>, followed by its SHA-256.</summary>
/// <remarks>
/// On a full disk the file can't be replaced. Then an empty file <c>removed1-HASH</c> beside it takes each instance out that must not
/// start again after a reboot. Not thread-safe.
/// </remarks>
public sealed class ShareStore(string flockDirectory)
{
    /// <summary>The number is the version of this format.</summary>
    private const string RemovedPrefix = "removed1-";

    private readonly string _folder = Path.Combine(flockDirectory, "dean");
    private readonly string _path = Path.Combine(flockDirectory, "dean", "share");

    // The instances that a restart would find.
    private HashSet<string> _stored = [];
    private bool _mayHaveMarks = true;

    /// <summary>The share; null if there is none or it can't be used, and in that case <paramref name="problem"/> says why.</summary>
    public StoredShare? Read(out string? problem)
    {
        problem = null;
        try
        {
            if (!DurableFile.IsThere(_path))
                return null;
            var bytes = File.ReadAllBytes(_path).AsSpan();
            var length = bytes.Length - SHA256.HashSizeInBytes;
            if (length < 0 || !bytes[length..].SequenceEqual(SHA256.HashData(bytes[..length])))
                throw new IOException("Its checksum is wrong.");
            var share = StoredShare.Parser.ParseFrom(bytes[..length]);
            if (share.Version != DeanShare.Version)
                throw new IOException($"It has format {share.Version}, of a newer fulcrum.");
            foreach (var removed in share.Assignments.Where(it => File.Exists(MarkOf(it.Spec.Id))).ToList())
                share.Assignments.Remove(removed);
            _stored = IdsOf(share);
            return share;
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            problem =
                $"{_path} can't be used: {failure.Message} Running instances are left alone until the scheduler sends this node its share again.";
            return null;
        }
    }

    /// <summary>Returns why the share is not on disk; null if it is.</summary>
    public string? Write(StoredShare share)
    {
        try
        {
            Directory.CreateDirectory(_folder);
            var bytes = share.ToByteArray();
            DurableFile.Replace(_path, [.. bytes, .. SHA256.HashData(bytes)]);
            _stored = IdsOf(share);
            if (_mayHaveMarks)
                Array.ForEach(Directory.GetFiles(_folder, $"{RemovedPrefix}*"), File.Delete);
            _mayHaveMarks = false;
            return null;
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            Remove([.. _stored.Except(IdsOf(share))]);
            return $"{_path} can't be written, so {Assignments.TakesNone}. Free some space on its disk. ({failure.Message})";
        }
    }

    private static HashSet<string> IdsOf(StoredShare share) => [.. share.Assignments.Select(it => it.Spec.Id)];

    private static bool Try(Action change)
    {
        try
        {
            change();
            return true;
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            return false;
        }
    }

    private string MarkOf(string id) =>
        Path.Combine(_folder, RemovedPrefix + Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(id))));

    private void Remove(List<string> ids)
    {
        _mayHaveMarks = true;
        if (Try(() => ids.ForEach(id => DurableFile.Replace(MarkOf(id), []))))
            _stored.ExceptWith(ids);
        // With no inode left either, the node rather starts nothing after a reboot until proctor has sent its share.
        else if (Try(() => File.Delete(_path)))
            _stored.Clear();
    }
}
