using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using Crux.Machines.Flock.Codec;
using Crux.Machines.Flock.Membership;

namespace Crux.Machines.Flock.Gossip;

/// <summary>The sections of records with which a message ends. Nothing is believed of a message before all of them were found whole.</summary>
internal readonly ref struct Sections
{
    private Sections(ReadOnlySpan<byte> bytes, ReadOnlySpan<RecordSection> all)
    {
        Bytes = bytes;
        All = all;
    }

    /// <summary>What they were read from; their salts and lives are still there.</summary>
    public ReadOnlySpan<byte> Bytes { get; }

    public ReadOnlySpan<RecordSection> All { get; }

    /// <summary>Reads the rest of a message; false unless that is nothing but whole sections.</summary>
    /// <param name="message">Read up to its first section.</param>
    /// <param name="room">Holds them until it is used again.</param>
    /// <param name="sections">What was read.</param>
    /// <remarks>Compiled by itself, as <see cref="Census.Learn(in Sections, NetAddress, bool)"/> is.</remarks>
    [MethodImpl(MethodImplOptions.NoInlining)]
    public static bool TryRead(WireReader message, List<RecordSection> room, out Sections sections)
    {
        var bytes = message.Take(message.Left);
        var (cursor, count) = (default(BlockCursor), 0);
        var reader = new WireReader(bytes);
        for (; !reader.AtEnd && !reader.Failed; count++)
        {
            if (count == room.Count)
                room.Add(default);
            var block = cursor.Read(ref reader);
            ref var section = ref CollectionsMarshal.AsSpan(room)[count];
            if (!section.TryReadOne(block, ref reader))
                section.Read(block, ref reader);
        }
        sections = new Sections(bytes, CollectionsMarshal.AsSpan(room)[..count]);
        return !message.Failed && !reader.Failed;
    }
}
