using System.Buffers.Binary;

namespace Crux.Picket.Dns;

/// <summary>Writes one answer. Every record has a TTL of 0, so that no resolver keeps an instance that has stopped.</summary>
internal ref struct DnsWriter
{
    /// <summary>The largest answer over UDP, which needs no fragments.</summary>
    public const int MaxDatagramBytes = 1232;

    /// <summary>Room for any one record, and for the EDNS option after it.</summary>
    private const int ReserveBytes = 80 + DnsQuery.OptionBytes;

    private const int AnswersAt = 6,
        AuthoritiesAt = 8,
        AdditionalsAt = 10;
    private const byte Response = 0x80,
        Authoritative = 0x04,
        Truncated = 0x02,
        Echoed = 0x79;

    private readonly Span<byte> _buffer;
    private int _length;

    private DnsWriter(Span<byte> buffer) => _buffer = buffer;

    private static ReadOnlySpan<byte> QuestionName => [0xC0, DnsQuery.HeaderBytes];

    private static ReadOnlySpan<byte> Zone => "\u0004crux\0"u8;

    private readonly bool HasRoom => _length + ReserveBytes <= _buffer.Length;

    /// <summary>Returns the length of the answer. One that is too long for a datagram is marked as truncated; over TCP the worst instances are left out.</summary>
    public static int Write(
        ReadOnlySpan<byte> request,
        DnsQuery query,
        DnsTargets targets,
        Span<byte> buffer,
        bool isDatagram
    )
    {
        var writer = new DnsWriter(
            isDatagram ? buffer[..Math.Clamp(query.EdnsBytes, DnsQuery.PlainBytes, MaxDatagramBytes)] : buffer
        );
        var isOurs = targets.Code is DnsCode.NoError or DnsCode.NoSuchName;
        writer.Add(request[..query.QuestionEnd]);
        buffer[4..DnsQuery.HeaderBytes].Clear();
        (buffer[2], buffer[3], buffer[5]) = (
            (byte)(Response | (request[2] & Echoed) | (isOurs ? Authoritative : 0)),
            (byte)((int)targets.Code & 0xF),
            (byte)(query.QuestionEnd > DnsQuery.HeaderBytes ? 1 : 0)
        );
        if (
            !writer.TryAddAnswers(query.Type, targets, rotation: BinaryPrimitives.ReadUInt16BigEndian(request))
            && isDatagram
        )
            buffer[2] |= Truncated;
        if (isOurs && writer._length == query.QuestionEnd)
            writer.AddAuthority(query is { IsApex: true, Type: DnsQuery.Soa } ? AnswersAt : AuthoritiesAt);
        if (query.Type == DnsQuery.Srv && targets.Endpoints.Length > 0)
            writer.AddHosts(targets);
        if (query.EdnsBytes > 0)
        {
            writer.Count(AdditionalsAt);
            writer.Add([
                0,
                0,
                (byte)DnsQuery.Option,
                MaxDatagramBytes >> 8,
                MaxDatagramBytes & 0xFF,
                (byte)((int)targets.Code >> 4),
                0,
                0,
                0,
                0,
                0,
            ]);
        }
        return writer._length;
    }

    private static byte[] NameOf(NetAddress host)
    {
        var hex = System.Text.Encoding.ASCII.GetBytes(
            host.IsV4 ? $"{host.V4Bits:x8}" : $"{host.High:x16}{host.Low:x16}"
        );
        return [(byte)hex.Length, .. hex, .. "\u0005_host"u8, .. Zone];
    }

    // The query's id is random, so rotating by it spreads the clients that take the first record.
    private bool TryAddAnswers(ushort type, DnsTargets targets, int rotation)
    {
        var tiers = type == DnsQuery.Srv ? targets.Endpoints : targets.Hosts;
        for (var tier = 0; tier < tiers.Length; tier++)
        {
            for (var i = 0; i < tiers[tier].Length; i++)
            {
                if (!HasRoom)
                    return false;
                var address = tiers[tier][(i + rotation) % tiers[tier].Length];
                if (type == DnsQuery.Srv)
                    AddRecord(
                        AnswersAt,
                        QuestionName,
                        type,
                        [
                            (byte)(tier >> 8),
                            (byte)tier,
                            0,
                            1,
                            (byte)(address.Port >> 8),
                            (byte)address.Port,
                            .. NameOf(address),
                        ]
                    );
                else if (type == DnsQuery.Any || type == (address.IsV4 ? DnsQuery.A : DnsQuery.Aaaa))
                    AddAddress(AnswersAt, QuestionName, address);
            }
        }
        return true;
    }

    private void AddHosts(DnsTargets targets)
    {
        foreach (var host in targets.Hosts.SelectMany(tier => tier))
        {
            if (HasRoom)
                AddAddress(AdditionalsAt, NameOf(host), host);
        }
    }

    // Serial, refresh, retry, expiry and the TTL of negative answers are all 0.
    private void AddAuthority(int section) =>
        AddRecord(section, Zone, DnsQuery.Soa, [.. Zone, .. Zone, .. new byte[5 * sizeof(int)]]);

    private void AddAddress(int section, scoped ReadOnlySpan<byte> name, NetAddress address)
    {
        Span<byte> bytes = stackalloc byte[16];
        BinaryPrimitives.WriteUInt128BigEndian(bytes, new UInt128(address.High, address.Low));
        AddRecord(section, name, address.IsV4 ? DnsQuery.A : DnsQuery.Aaaa, address.IsV4 ? bytes[12..] : bytes);
    }

    private void AddRecord(int section, scoped ReadOnlySpan<byte> name, ushort type, scoped ReadOnlySpan<byte> data)
    {
        Count(section);
        Add(name);
        Add([0, (byte)type, 0, (byte)DnsQuery.Internet, 0, 0, 0, 0, 0, (byte)data.Length]);
        Add(data);
    }

    private readonly void Count(int section) =>
        BinaryPrimitives.WriteUInt16BigEndian(
            _buffer[section..],
            (ushort)(BinaryPrimitives.ReadUInt16BigEndian(_buffer[section..]) + 1)
        );

    private void Add(scoped ReadOnlySpan<byte> bytes)
    {
        bytes.CopyTo(_buffer[_length..]);
        _length += bytes.Length;
    }
}
