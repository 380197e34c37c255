using System.Buffers.Binary;
using System.Globalization;

namespace Crux.Machines.Tests;

public sealed class Id128Tests
{
    /// <summary>What is on disks and wires was written as that number, and of two lineages every node has to take the same for the greater.</summary>
    [Fact]
    public void It_is_written_shown_and_ordered_as_a_big_endian_number()
    {
        ulong[] halves = [0, 1, 0x0123_4567_89AB_CDEF, 1UL << 63, ulong.MaxValue];
        var all = (from high in halves from low in halves select (Id: new Id128(high, low), Number: new UInt128(high, low))).ToList();
        var bytes = new byte[Id128.SizeBytes];
        foreach (var (id, number) in all)
        {
            id.Write(bytes);
            Assert.Equal((number, id, number.ToString("x32", CultureInfo.InvariantCulture)), (BinaryPrimitives.ReadUInt128BigEndian(bytes), Id128.Read(bytes), id.ToString()));
            Assert.All(all, other => Assert.Equal((number < other.Number, number <= other.Number, number > other.Number, number >= other.Number), (id < other.Id, id <= other.Id, id > other.Id, id >= other.Id)));
        }
    }
}
