using Crux.Machines;
using Crux.Store.Storage;
using Crux.Store.Tests.Simulation;
using Crux.Store.Wire;

namespace Crux.Store.Tests;

public sealed class LogStoreTests
{
    private const int Records = 8;

    [Fact]
    public void The_checksum_is_crc32c() => Assert.Equal(0xE3069283, RecordCodec.Crc("123456789"u8));

    [Fact]
    public void A_torn_write_loses_at_most_itself_and_the_log_goes_on()
    {
        for (var seed = 1ul; seed <= 200; seed++)
        {
            var (file, store, _) = Written(seed);
            file.TearsNextWrite = true;
            Assert.Throws<IOException>(() => store.Save(Record(Records + 1, padding: (int)seed)));

            var (reopened, saved) = LogStore.Open(file)!.Value;
            Assert.InRange(saved.Entries.Count, Records, Records + 1);
            reopened.Save(Record(saved.Entries.Count + 1, padding: 0));
            Assert.Equal(saved.Entries.Count + 1, LogStore.Open(file)!.Value.Saved.Entries.Count);
        }
    }

    [Fact]
    public void A_flipped_bit_before_the_last_record_and_a_shortened_file_are_damage()
    {
        var (file, _, lastStart) = Written(1);
        var (intact, random) = (file.Read()!, new SeededRandom(2));
        for (var at = 0; at < lastStart; at++)
        {
            file.Content = [.. intact];
            file.Content[at] ^= (byte)(1 << random.Next(8));
            Assert.Throws<InvalidDataException>(() => LogStore.Open(file));
            file.Content = intact[..at];
            Assert.Throws<InvalidDataException>(() => LogStore.Open(file));
        }
    }

    [Fact]
    public void A_log_of_a_newer_format_is_not_taken_for_damage()
    {
        var (file, _, _) = Written(1);
        file.Content![8] = 2;
        BitConverter.TryWriteBytes(file.Content.AsSpan(20), RecordCodec.Crc(file.Content.AsSpan(0, 20)));

        Assert.Contains(
            "format 2",
            Assert.Throws<IOException>(() => LogStore.Open(file)).Message,
            StringComparison.Ordinal
        );
    }

    // Linux takes any write to /dev/null, and refuses to flush it.
    [Fact]
    public void A_write_to_a_real_file_is_flushed_and_fails_if_the_flush_does() =>
        Assert.Contains(
            "can't be flushed",
            Assert.Throws<IOException>(() => new DiskLogFile("/dev/null").Write(0, [1])).Message,
            StringComparison.Ordinal
        );

    private static LogRecord Record(int index, int padding) =>
        new()
        {
            Term = 1,
            Entries =
            {
                new LogEntry
                {
                    Index = index,
                    Term = 1,
                    Command = new Command { Writes = { new Write { Key = new string('k', padding) } } },
                },
            },
        };

    private static (SimulatedFile File, LogStore Store, long LastStart) Written(ulong seed)
    {
        var random = new SeededRandom(seed);
        var file = new SimulatedFile(random);
        LogStore.Create(file, replica: seed);
        var (store, lastStart) = (LogStore.Open(file, growthBytes: 300)!.Value.Store, 0L);
        for (var index = 1; index <= Records; index++)
        {
            lastStart = LogStore.HeaderBytes + store.BaseBytes + store.GrownBytes;
            store.Save(Record(index, random.Next(60)));
        }
        return (file, store, lastStart);
    }
}
