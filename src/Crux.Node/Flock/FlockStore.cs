using System.Buffers.Binary;
using System.Numerics;
using Crux.Machines.Flock.Durable;
using Crux.Node.Security;
using Crux.Plumbing;

namespace Crux.Node.Flock;

/// <summary>
/// What a node's flock machine keeps on disk: a small file for each kind of state, under the state directory's
/// <c>flock/BLOC/NAME</c>, mode 0600. Each flock has its own, so a node that is started in another one takes nothing along.
/// </summary>
/// <remarks>
/// A file: magic (4), version (1), kind (1), two zero bytes, length of the content (4), content, CRC-32C of all before (4), big-endian.
/// Each write replaces the whole file and survives a power cut at any point; see <see cref="DurableFile"/>. Thread-safe for different kinds.
/// Release 0.3.0 also wrote the birth file with version 2, which has the same layout.
/// </remarks>
public sealed class FlockStore : IDisposable
{
    /// <summary>The directory below the state directory.</summary>
    public const string DirectoryName = "flock";

    private const byte Version = 1, OtherBirthVersion = 2;
    private const int HeadBytes = 12;
    private const int SumBytes = sizeof(uint);
    private const UnixFileMode OwnDirectory = UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute;

    private readonly string _directory;
    private readonly StateLock _lock;

    private FlockStore(string directory, StateLock held, FlockMemory memory, List<string> problems)
    {
        (_directory, _lock, Memory, Problems) = (directory, held, memory, problems);
    }

    /// <summary>What was on disk when this store was opened.</summary>
    public FlockMemory Memory { get; }

    /// <summary>Damaged files that the node can start without, a sentence each.</summary>
    public IReadOnlyList<string> Problems { get; }

    private static ReadOnlySpan<byte> Magic => "cxfl"u8;

    /// <summary>Reads what is there, and makes the directory where nothing is.</summary>
    /// <exception cref="NodeStartException">A file is damaged, another process has the directory, or it can't be used; the message says what to do.</exception>
    public static FlockStore Open(string stateDirectory, BlocId bloc, string flock)
    {
        var directory = DirectoryOf(stateDirectory, bloc, flock);
        StateLock? held = null;
        try
        {
            // Only the last one gets the mode: the node's key stands in the first, and is guarded by its own.
            Directory.CreateDirectory(Path.GetDirectoryName(directory)!, OwnDirectory);
            Directory.CreateDirectory(directory, OwnDirectory);
            held = StateLock.Take(directory);
            // Left by a write that a power cut ended: its rename never came, so nobody was told that it was there.
            foreach (var leftover in Directory.EnumerateFiles(directory, "*.tmp"))
                File.Delete(leftover);
            List<string> problems = [];
            return new FlockStore(directory, held, ReadAll(directory, problems), problems);
        }
        catch (Exception problem)
        {
            held?.Dispose();
            if (problem is not (IOException or UnauthorizedAccessException))
                throw;
            throw Unusable(directory, problem);
        }
    }

    /// <summary>Reads what is there as a start would. Changes nothing.</summary>
    /// <exception cref="NodeStartException">A file is damaged, or can't be used; the message says what to do.</exception>
    public static FlockMemory Peek(string stateDirectory, BlocId bloc, string flock)
    {
        var directory = DirectoryOf(stateDirectory, bloc, flock);
        try
        {
            return ReadAll(directory, []);
        }
        catch (Exception problem) when (problem is IOException or UnauthorizedAccessException)
        {
            throw Unusable(directory, problem);
        }
    }

    /// <summary>Whether a fulcrum runs with this state directory, in whatever flock.</summary>
    /// <exception cref="UnauthorizedAccessException">That may not be looked at.</exception>
    public static bool IsInUse(string stateDirectory)
    {
        var flocks = Path.Combine(stateDirectory, DirectoryName);
        foreach (var path in Directory.Exists(flocks) ? Directory.EnumerateFiles(flocks, StateLock.FileName, SearchOption.AllDirectories) : [])
        {
            using var held = StateLock.TryTake(path);
            if (held is null)
                return true;
        }
        return false;
    }

    /// <summary>Where all that a node keeps of one flock lies.</summary>
    public static string DirectoryOf(string stateDirectory, BlocId bloc, string flock) => Path.Combine(stateDirectory, DirectoryName, bloc.Name, flock);

    /// <summary>Lets another process have the directory.</summary>
    public void Dispose() => _lock.Dispose();

    /// <summary>Where a kind of state is kept.</summary>
    public string PathOf(DurableKind kind) => PathOf(_directory, kind);

    /// <summary>Puts a state on disk; it is there for good when this returns.</summary>
    /// <exception cref="IOException">The disk refuses, or the directory may not be written; the state before is as it was.</exception>
    public void Write(DurableKind kind, ReadOnlySpan<byte> content)
    {
        var file = new byte[HeadBytes + content.Length + SumBytes];
        Magic.CopyTo(file);
        (file[4], file[5]) = (Version, (byte)kind);
        BinaryPrimitives.WriteInt32BigEndian(file.AsSpan(8), content.Length);
        content.CopyTo(file.AsSpan(HeadBytes));
        BinaryPrimitives.WriteUInt32BigEndian(file.AsSpan(^SumBytes), SumOf(file.AsSpan(..^SumBytes)));
        try
        {
            DurableFile.Replace(PathOf(kind), file);
        }
        catch (DirectoryNotFoundException problem)
        {
            // Not made again: with one file of many in it, a node would come back that has forgotten its vote.
            throw new IOException($"its directory was removed while this node runs. Put it back; or stop fulcrum, remove {NodeKeyStore.FileName} too, and start it as a new node.", problem);
        }
    }

    /// <summary>What is to be done about a state that can't be read.</summary>
    public static string Cure(DurableKind kind) => kind switch
    {
        DurableKind.Vote =>
            $"Move it and {NodeKeyStore.FileName} away and start again, as a new node. Never remove it alone, nor take it from a backup: a node that forgets its vote may vote twice.",
        DurableKind.Keys => "Move it away and start again: the node then asks its flock to be admitted anew. If the secret was ever replaced, it needs the newest flock file for that.",
        DurableKind.Birth => "Copy it from any other node of the flock; where there is none, restore it from a backup.",
        DurableKind.Boots => "Move it away and start again: it counts starts, and nothing hangs on it but which of two copies of one machine was there first.",
        DurableKind.Attributes => "Move it away and start again, and set this node's attributes anew with 'crux node set'.",
        _ => "Move it away and start again: the node then learns from the others what the operator ordered.",
    };

    private static string PathOf(string directory, DurableKind kind) => Path.Combine(directory, kind switch
    {
        DurableKind.Vote => "vote",
        DurableKind.Keys => "keys",
        DurableKind.Birth => "birth",
        DurableKind.Orders => "orders",
        DurableKind.Attributes => "attributes",
        DurableKind.Boots => "boots",
        _ => throw new ArgumentOutOfRangeException(nameof(kind)),
    });

    private static NodeStartException Unusable(string directory, Exception problem) =>
        new($"What this node keeps of its flock, in {directory}, can't be used: {problem.Message} Make it readable and writable for the user that runs fulcrum.", problem);

    private static FlockMemory ReadAll(string directory, List<string> problems)
    {
        var memory = new FlockMemory();
        foreach (var kind in Enum.GetValues<DurableKind>())
        {
            try
            {
                if (Read(PathOf(directory, kind), kind) is { } content)
                    memory.With(kind, content);
            }
            catch (NodeStartException) when (kind == DurableKind.Boots)
            {
                problems.Add($"{PathOf(directory, kind)} can't be used, and is written anew. It only counts this node's starts.");
            }
        }
        return memory;
    }

    private static ReadOnlyMemory<byte>? Read(string path, DurableKind kind)
    {
        if (!DurableFile.IsThere(path))
            return null;
        if ((File.GetUnixFileMode(path) & ~DurableFile.OwnerOnly) != 0)
            throw new NodeStartException($"{path} can be read or changed by others than its owner. Run 'chmod 600 {path}'.");
        if (new FileInfo(path).Length > HeadBytes + FlockMemory.MaxContentBytes + SumBytes)
            throw Damaged(path, kind, "it is too long");
        var file = File.ReadAllBytes(path);
        if (file.Length < HeadBytes + SumBytes || !file.AsSpan(0, 4).SequenceEqual(Magic) || file[5] != (byte)kind)
            throw Damaged(path, kind, "it is no file of this kind");
        if (file[4] != Version && (kind, file[4]) != (DurableKind.Birth, OtherBirthVersion))
            throw new NodeStartException($"{path} was written by a later version of Crux, and this one can't read it: install that version again.");
        if (BinaryPrimitives.ReadInt32BigEndian(file.AsSpan(8)) != file.Length - HeadBytes - SumBytes
            || BinaryPrimitives.ReadUInt32BigEndian(file.AsSpan(^SumBytes)) != SumOf(file.AsSpan(..^SumBytes)))
            throw Damaged(path, kind, "its check sum does not fit");
        return file.AsMemory(HeadBytes..^SumBytes);
    }

    private static NodeStartException Damaged(string path, DurableKind kind, string why) => new($"{path} is damaged: {why}. {Cure(kind)}");

    internal static uint SumOf(ReadOnlySpan<byte> bytes)
    {
        var sum = uint.MaxValue;
        foreach (var one in bytes)
            sum = BitOperations.Crc32C(sum, one);
        return ~sum;
    }
}
