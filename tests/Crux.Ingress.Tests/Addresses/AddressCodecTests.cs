using Crux.Ingress.Addresses;

namespace Crux.Ingress.Tests.Addresses;

public sealed class AddressCodecTests : IDisposable
{
    private static readonly AddressMessage Message = new(
        new(0x0123_4567_89AB_CDEF, 7),
        AddressRole.Holding,
        IsReluctant: true,
        HasClients: false,
        HearsOthers: true
    );

    private readonly AddressCodec _sender = new("secret", "10.0.0.100"),
        _receiver = new("secret", "10.0.0.100");

    public void Dispose()
    {
        _sender.Dispose();
        _receiver.Dispose();
    }

    [Fact]
    public void A_message_is_encrypted_and_counts_once_and_only_for_its_flock_and_address()
    {
        var older = _sender.Write(Message);
        var datagram = _sender.Write(Message);
        using AddressCodec otherFlock = new("other", "10.0.0.100"),
            otherAddress = new("secret", "10.0.0.101"),
            restarted = new("secret", "10.0.0.100");

        Assert.Equal(-1, datagram.AsSpan().IndexOf(Message.Node.ToArray()));
        Assert.Null(otherFlock.Read(datagram));
        Assert.Null(otherAddress.Read(datagram));
        Assert.Equal(Message, _receiver.Read(datagram));
        Assert.Null(_receiver.Read(datagram));
        Assert.Null(_receiver.Read(older));
        Assert.Equal(Message, _receiver.Read(restarted.Write(Message)));
    }

    [Fact]
    public void A_changed_or_shortened_datagram_is_dropped()
    {
        var random = new Random(23125);
        var datagram = _sender.Write(Message);
        for (var at = 0; at < datagram.Length; at++)
        {
            byte[] changed = [.. datagram];
            changed[at] ^= (byte)random.Next(1, 256);
            Assert.Null(_receiver.Read(changed));
            Assert.Null(_receiver.Read(datagram.AsSpan(0, at)));
        }
        Assert.Equal(Message, _receiver.Read(datagram));
    }
}
