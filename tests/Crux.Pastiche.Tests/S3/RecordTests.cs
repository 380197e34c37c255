using Crux.Pastiche.S3;
using Crux.Pastiche.S3.Protocol;
using Crux.Pastiche.S3.Storage;

namespace Crux.Pastiche.Tests.S3;

public sealed class RecordTests
{
    [Fact]
    public void Any_parts_come_back_from_their_layout()
    {
        var random = new Random(1);
        for (var round = 0; round < 200; round++)
        {
            var parts = Enumerable
                .Range(0, random.Next(1, 50))
                .Select(_ => PartOf(random.Next(3), random.Next()))
                .ToList();
            var record = ObjectOf(parts);

            var read = PartLayoutCodec.Read(record)!;

            Assert.Equal(
                parts.Select(it => (it.SizeBytes, it.Checksums["crc32"])),
                read.Select(it => (it.SizeBytes, it.Checksums["crc32"]))
            );
            Assert.All(read, part => Assert.Equal(parts.Take(part.Number - 1).Sum(it => it.SizeBytes), part.Offset));
            record.Parts.Runs[0].SizeBytes++;
            Assert.Null(PartLayoutCodec.Read(record));
        }
    }

    [Fact]
    public void The_layout_of_two_thousand_parts_is_small()
    {
        var record = ObjectOf([.. Enumerable.Repeat(PartOf(8 << 20, 1), 1999), PartOf(1000, 2)]);

        Assert.InRange(record.Parts.CalculateSize(), 1, 32);
        Assert.Equal(2000, PartLayoutCodec.Read(record)!.Count(part => part.Checksums.Count == 0));
    }

    [Fact]
    public void Tags_survive_their_header_and_their_xml_and_any_other_header_is_read_or_refused()
    {
        const string Letters = "ab =&+%2Fü<\"";
        var random = new Random(2);
        string Text() => new(random.GetItems<char>(Letters, random.Next(1, 8)));
        for (var round = 0; round < 2000; round++)
        {
            var tags = Enumerable
                .Range(0, random.Next(11))
                .Select(_ => Text())
                .Distinct()
                .ToDictionary(key => key, _ => Text());
            var header = string.Join(
                '&',
                tags.Select(tag => $"{Uri.EscapeDataString(tag.Key)}={Uri.EscapeDataString(tag.Value)}")
            );

            Assert.Equal(tags, Tags.Parse(header));
            Assert.Equal(tags, Tags.Read(Tags.Describe(tags), S3Limits.MaxObjectTags));
            Assert.True(
                Record.Exception(() => Tags.Parse(Text() + Text())) is null or S3Exception { Code: "InvalidTag" }
            );
        }
    }

    private static ObjectRecord PartOf(long sizeBytes, int crc) =>
        new() { SizeBytes = sizeBytes, Checksums = { ["crc32"] = Convert.ToBase64String(BitConverter.GetBytes(crc)) } };

    private static ObjectRecord ObjectOf(List<ObjectRecord> parts) =>
        new(PartOf(parts.Sum(part => part.SizeBytes), 0)) { Parts = PartLayoutCodec.Write("id", parts, "crc32") };
}
