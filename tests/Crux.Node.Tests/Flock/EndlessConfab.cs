namespace Crux.Node.Tests.Flock;

/// <summary>Always has another datagram, of garbage: the socket of a process that can't keep up.</summary>
internal sealed class EndlessConfab : IConfab
{
    public NetAddress Address => NetAddress.V4(0x7F42_00FD, 1);

    public IReadOnlyList<AddressRange> Neighbourhood => [];

    public ConfabCounters Counters => default;

    public void Send(NetAddress to, ReadOnlySpan<byte> datagram, Reach reach)
    {
    }

    public bool TryReceive(Span<byte> buffer, out NetAddress from, out int length)
    {
        (from, length) = (NetAddress.V4(0x7F42_00FC, 1), 1);
        return true;
    }

    public ValueTask WaitAsync(TimeSpan atMost) => ValueTask.CompletedTask;

    public void Wake()
    {
    }

    public ValueTask DisposeAsync() => ValueTask.CompletedTask;
}
