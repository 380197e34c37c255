using System.Globalization;
using Crux.System.Tests.Lab;
using Google.Protobuf;
using Grpc.Core;

namespace Crux.System.Tests.Running;

public sealed class KeeperMemoryTests
{
    private const int Keys = 100,
        ValueBytes = 512 << 10,
        Rounds = 10,
        MaxGrowthMebibytes = 350;

    // This project knows the daemon only from outside, so it has no generated client.
    private static readonly Marshaller<byte[]> Bytes = Marshallers.Create(bytes => bytes, bytes => bytes);
    private static readonly Method<byte[], byte[]> Commit = new(
        MethodType.Unary,
        "crux.info.v1.Info",
        "Commit",
        Bytes,
        Bytes
    );

    [Fact, Trait("Length", "Long")]
    public async Task A_keeper_stays_small_while_the_large_values_of_a_store_of_50_MiB_are_rewritten()
    {
        await using var flock = await RunningFlock.CreateAsync(3);
        await flock.StartAndSealAsync();
        await flock.UntilAsync(["info", "status"], _ => true);
        var before = flock.Nodes.Select(PeakMebibytesOf).ToList();
        using var channel = flock.Asked.Connect();
        var value = new byte[ValueBytes];

        for (var put = 0; put < Rounds * Keys; put++)
        {
            Random.Shared.NextBytes(value);
            byte[] write = [.. Field(1, ByteString.CopyFromUtf8($"large/{put % Keys}").Span), .. Field(2, value)];
            var options = new CallOptions(cancellationToken: TestContext.Current.CancellationToken);
            await channel.CreateCallInvoker().AsyncUnaryCall(Commit, host: null, options, Field(2, write));
        }

        Assert.Contains("large/99", await flock.CruxAsync("info", "list", "large/99"));
        var growths = flock.Nodes.Zip(before, (node, first) => PeakMebibytesOf(node) - first).ToList();
        TestContext.Current.TestOutputHelper!.WriteLine(
            $"From {string.Join(", ", before)} MiB by {string.Join(", ", growths)}."
        );
        Assert.All(growths, growth => Assert.InRange(growth, 0, MaxGrowthMebibytes));
    }

    private static byte[] Field(int number, ReadOnlySpan<byte> content)
    {
        var bytes = ByteString.CopyFrom(content);
        var field = new byte[CodedOutputStream.ComputeTagSize(number) + CodedOutputStream.ComputeBytesSize(bytes)];
        using var output = new CodedOutputStream(field);
        output.WriteTag(number, WireFormat.WireType.LengthDelimited);
        output.WriteBytes(bytes);
        return field;
    }

    private static long PeakMebibytesOf(FulcrumHost node)
    {
        var line = File.ReadLines($"/proc/{node.Process.Pid}/status")
            .First(it => it.StartsWith("VmHWM:", StringComparison.Ordinal));
        return long.Parse(line["VmHWM:".Length..^"kB".Length], CultureInfo.InvariantCulture) >> 10;
    }
}
