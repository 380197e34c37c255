namespace Crux.Linux;

/// <summary>Netfilter's queue 0 of the opening thread's network namespace. Its packets wait until they are passed on.</summary>
/// <remarks>Not thread-safe. While it is full, and after it is closed, packets pass by themselves.</remarks>
public sealed class PacketQueue : IDisposable
{
    private const ushort Verdict = (3 << 8) | 1,
        Configure = (3 << 8) | 2,
        NewRule = (10 << 8) | 6;
    private const ushort Command = 1,
        Parameters = 2,
        FlagMask = 4,
        Flags = 5;
    private const ushort PacketHead = 1,
        VerdictHead = 2,
        Payload = 10;
    private const byte Bind = 1,
        CopyPacket = 2,
        FailOpen = 1,
        Accept = 1;

    private static readonly byte[] Header = [0, 0, 0, 0];

    private readonly Netlink _kernel = new(Netlink.Netfilter);

    /// <exception cref="IOException">The kernel refuses.</exception>
    public PacketQueue()
    {
        var request = new NetlinkMessage(Configure, 0, Header)
            .Add(Command, [Bind, 0, 0, 0])
            .Add(Parameters, [0, 0, 0x40, 0, CopyPacket])
            .Add(FlagMask, [0, 0, 0, FailOpen])
            .Add(Flags, [0, 0, 0, FailOpen]);
        var error = _kernel.TryAsk(request);
        if (error != 0)
            _kernel.Dispose();
        Netlink.Demand(error, "open a queue for packets");
    }

    /// <summary>Gives an empty chain of an IPv4 table the rule that queues every packet.</summary>
    /// <remarks>It is the target of iptables, which nft can't write, because some kernels lack nft's own.</remarks>
    /// <exception cref="IOException">The kernel refuses.</exception>
    public static void AddRule(string table, string chain)
    {
        const ushort Table = 1,
            Chain = 2,
            Expressions = 4,
            Element = 1,
            Name = 1,
            Data = 2,
            Revision = 2,
            Settings = 3;
        var rule = new NetlinkMessage(NewRule, NetlinkMessage.Create, [2, 0, 0, 0]).Add(Table, table).Add(Chain, chain);
        rule.Nest(Expressions, () => rule.Nest(Element, () => rule.Add(Name, "target").Nest(Data, AddTarget)));
        using var kernel = new Netlink(Netlink.Netfilter);
        kernel.Commit(rule, "add a rule that queues packets");

        // The queue 0, the number of queues, and the flag "bypass".
        void AddTarget() =>
            rule.Add(Name, "NFQUEUE")
                .Add(Revision, [0, 0, 0, 3])
                .Add(Settings, [0, 0, .. BitConverter.GetBytes((ushort)1), .. BitConverter.GetBytes((ushort)1), 0, 0]);
    }

    /// <summary>Passes packets on for so long.</summary>
    /// <param name="tryEdit">Gets each one from its IP header on, at most 16 KiB, and returns whether it has changed it.</param>
    public void Pass(Func<Span<byte>, bool> tryEdit, TimeSpan time)
    {
        var endMs = Libc.BootMs + time.TotalMilliseconds;
        while (endMs - Libc.BootMs is > 0 and var restMs)
            _kernel.Listen(TimeSpan.FromMilliseconds(restMs), message => Answer(message[Header.Length..], tryEdit));
    }

    /// <summary>Packets that still wait are dropped.</summary>
    public void Dispose() => _kernel.Dispose();

    private void Answer(ReadOnlySpan<byte> attributes, Func<Span<byte>, bool> tryEdit)
    {
        var id = NetlinkMessage.Find(attributes, PacketHead)[..sizeof(uint)];
        var packet = NetlinkMessage.Find(attributes, Payload).ToArray();
        var verdict = new NetlinkMessage(Verdict, 0, Header).Add(VerdictHead, [0, 0, 0, Accept, .. id]);
        _kernel.Tell(tryEdit(packet) ? verdict.Add(Payload, packet) : verdict);
    }
}
