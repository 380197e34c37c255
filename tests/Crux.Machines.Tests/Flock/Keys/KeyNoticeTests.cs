using Crux.Machines.Flock;
using Crux.Machines.Flock.Codec;
using Crux.Machines.Flock.Keys;

namespace Crux.Machines.Tests.Flock.Keys;

public sealed class KeyNoticeTests
{
    private static readonly HashSigner Signer = HashSigner.For(1);

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(KeyNotice.MaxHeeded)]
    public void The_orders_that_it_heeds_are_read_as_they_were_signed(int count)
    {
        var notice = Heeding(count);
        var read = Read(BytesOf(notice))!;
        Assert.Equal(notice.Heeded.AsEnumerable(), read.Heeded);
        Assert.True(IsSignedRight(read));
        Assert.False(IsSignedRight(read with { Heeded = count == 0 ? [9] : [.. read.Heeded.Skip(1)] }));
    }

    [Fact]
    public void One_that_is_cut_short_or_counts_its_orders_wrong_is_none()
    {
        var bytes = BytesOf(Heeding(KeyNotice.MaxHeeded));
        Assert.All(Enumerable.Range(0, bytes.Length), length => Assert.Null(Read(bytes[..length])));
        var count = bytes.AsSpan().IndexOf([(byte)0, (byte)KeyNotice.MaxHeeded]) + 1;
        Assert.Null(Read([.. bytes[..count], KeyNotice.MaxHeeded + 1, .. new byte[sizeof(ulong)], .. bytes[(count + 1)..]]));
        Assert.Null(Read([.. bytes[..count], 0, .. bytes[(count + 1 + (KeyNotice.MaxHeeded * sizeof(ulong)))..]]));
    }

    private static KeyNotice Heeding(int count) =>
        new KeyNotice(7, 3, 2, 5, new GenerationId(7, 3, 1, 9), default) { Heeded = [.. Enumerable.Range(100, count).Select(name => (ulong)name)] }.Signed(Signer);

    private static bool IsSignedRight(KeyNotice notice) => notice.IsSignedRight(Instant.Zero, new SignatureChecks(Signer, new FlockCounters())) == true;

    private static byte[] BytesOf(KeyNotice notice)
    {
        var writer = new WireWriter(new byte[KeyNotice.MaxBytes]);
        notice.Write(ref writer);
        return writer.Written.ToArray();
    }

    private static KeyNotice? Read(byte[] bytes)
    {
        var reader = new WireReader(bytes);
        var notice = KeyNotice.Read(ref reader);
        return reader.Failed || !reader.AtEnd ? null : notice;
    }
}
