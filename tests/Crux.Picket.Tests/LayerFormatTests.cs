using System.Security.Cryptography;
using System.Text;
using Crux.Contracts.Files;
using Crux.Launcher.Containers;
using Crux.Picket.Tests.Lab;

namespace Crux.Picket.Tests;

/// <summary>How a layer's bytes are read.</summary>
public sealed class LayerFormatTests : IDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory();

    public void Dispose() => _folder.Delete(recursive: true);

    [Fact]
    public void Zstd_is_read_in_frames_and_within_limits()
    {
        ShellScript.Run(
            _folder.FullName,
            """
            seq 200000 >plain; zstd -q plain -o whole; head -c 9999 whole >short; zstd -q --long=27 <plain >wide; zstd -q --long=28 <plain >wider
            skip() { printf '\120\052\115\030\002\0\0\0ab'; }
            { skip; head -c 1000 plain | zstd; skip; tail -c +1001 plain | zstd; skip; } >frames
            """
        );
        var plain = File.ReadAllBytes(Path.Join(_folder.FullName, "plain"));
        Assert.All(["whole", "frames", "wide"], name => Assert.Equal(plain.Length, Copy(name, plain.Length)));
        Assert.Contains(
            "damaged",
            Assert.Throws<InvalidDataException>(() => Copy("short", plain.Length)).Message,
            StringComparison.Ordinal
        );
        Assert.Contains(
            "128 MiB",
            Assert.Throws<InvalidDataException>(() => Copy("wider", plain.Length)).Message,
            StringComparison.Ordinal
        );
        Assert.Contains(
            "more than",
            Assert.Throws<InvalidDataException>(() => Copy("whole", plain.Length - 1)).Message,
            StringComparison.Ordinal
        );

        long Copy(string name, long maxBytes)
        {
            using var layer = File.OpenRead(Path.Join(_folder.FullName, name));
            return LayerContent.CopyTo(
                layer,
                Stream.Null,
                Checksum.FromHash(SHA256.HashData(plain)),
                maxBytes,
                CancellationToken.None
            );
        }
    }

    [Fact]
    public void Attributes_with_any_bytes_are_found_and_damaged_records_are_refused_or_read()
    {
        var random = new Random(108);
        for (var round = 0; round < 2_000; round++)
        {
            var values = Enumerable
                .Range(0, random.Next(1, 4))
                .Select(_ => random.GetItems("\n= 19\0\u00ff"u8, random.Next(120)))
                .ToList();
            byte[] records =
            [
                .. Record("path", [1]),
                .. values.SelectMany(value => Record("SCHILY.xattr.user.a", value)),
            ];
            Assert.Equal(values, PaxRecords.Parse(records).Skip(1).Select(it => records[it.Value]));
            records[random.Next(records.Length)] = random.GetItems("\n= -09\0"u8, 1)[0];
            var damaged = records[..random.Next(records.Length + 1)];
            var problem = Xunit.Record.Exception(() => PaxRecords.Parse(damaged).ConvertAll(it => damaged[it.Value]));
            Assert.True(problem is null or InvalidDataException, $"{problem}");
        }

        static byte[] Record(string key, byte[] value)
        {
            var rest = key.Length + value.Length + 3;
            return
            [
                .. Encoding.ASCII.GetBytes($"{rest + $"{rest + $"{rest}".Length}".Length} {key}="),
                .. value,
                (byte)'\n',
            ];
        }
    }

    [Theory]
    // NET_BIND_SERVICE and NET_RAW, permitted and effective.
    [InlineData("0100000200240000000000000000000000000000", "0100000200040000002000000000000000000000", 0x2400)]
    // SETUID and BPF, for the root uid 1000 of a rootless build.
    [InlineData(
        "0000000380000000000000008000000000000000E8030000",
        "0000000200000000800000000000000080000000",
        0x80_0000_0080
    )]
    [InlineData("010000010004000000000000", "0100000200040000000000000000000000000000", 0x400)]
    [InlineData("0100000300040000000000000000000000000000", null, 0)]
    [InlineData("", null, 0)]
    public void Only_the_right_to_bind_low_ports_stays_permitted(string value, string? stored, long named)
    {
        var kept = FileCapabilities.ToStore(Convert.FromHexString(value));
        Assert.Equal((stored, (ulong)named), kept is { } it ? (Convert.ToHexString(it.Value), it.Named) : (null, 0));
    }
}
