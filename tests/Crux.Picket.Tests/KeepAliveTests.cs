using System.Buffers.Binary;
using System.Text;
using Crux.Launcher.Protocol;
using Crux.Launcher.Routing;

namespace Crux.Picket.Tests;

/// <summary>What becomes of the HTTP responses of a stopping instance.</summary>
public sealed class KeepAliveTests
{
    private const string Date = "Date: Fri, 08 Jan 2027 14:00:00 GMT",
        Closed = "Connection:                   close",
        Response = $"HTTP/1.1 200 OK\r\n{Date}\r\n\r\nbody";

    [Theory]
    [InlineData($"HTTP/1.1 200 OK|{Date}|Content-Length: 0||", $"HTTP/1.1 200 OK|{Closed}|Content-Length: 0||")]
    [InlineData($"HTTP/1.1 404 |{Date}|connection: Keep-Alive||", $"HTTP/1.1 404 |{Date}|Connection:      close||")]
    [InlineData($"HTTP/1.1 200 OK|{Date}|Set-Coo", $"HTTP/1.1 200 OK|{Closed}|Set-Coo")]
    [InlineData($"HTTP/1.1 200 OK|{Date}|Connection: close||", null)]
    [InlineData($"HTTP/1.1 200 OK|Content-Length: 60||{Date}|Connection: keep-alive|", null)]
    [InlineData($"HTTP/1.1 200 OK|{Date}", null)]
    [InlineData("HTTP/1.1 200 OK|Date: 0||", null)]
    [InlineData($"HTTP/1.1 101 Switching Protocols|{Date}||", null)]
    [InlineData($"HTTP/1.1 100 Continue||HTTP/1.1 200 OK|{Date}||", null)]
    [InlineData($"$60|HTTP/1.1 200 OK|{Date}||", null)]
    public void Only_one_whole_line_of_a_final_header_changes(string sent, string? received)
    {
        var bytes = Encoding.ASCII.GetBytes(sent.Replace("|", "\r\n"));

        Assert.Equal(received is not null, HttpKeepAlive.TryEnd(bytes));
        Assert.Equal(received ?? sent, Encoding.ASCII.GetString(bytes).Replace("\r\n", "|"));
    }

    [Fact]
    public void A_packet_changes_only_where_the_response_to_a_request_begins()
    {
        var editor = new ResponseEditor();
        Assert.False(editor.TryEdit(Packet(from: 2, to: 1, sequence: 700, acknowledged: 0, Response)));
        Assert.False(editor.TryEdit(Packet(from: 1, to: 2, sequence: 0, acknowledged: 700, "POST / HTTP/1.1\r\n")));

        Assert.False(editor.TryEdit(Packet(from: 2, to: 1, sequence: 2_100, acknowledged: 0, Response)));
        Assert.False(editor.TryEdit(Packet(from: 2, to: 3, sequence: 700, acknowledged: 0, Response)));
        // The second is a retransmission.
        foreach (var text in new[] { Response, Response + "!" })
        {
            var packet = Packet(from: 2, to: 1, sequence: 700, acknowledged: 0, text);
            Assert.True(editor.TryEdit(packet));
            Assert.Equal(text.Replace(Date, Closed), Encoding.ASCII.GetString(packet.AsSpan(40)));
            byte[] summed = [.. packet[12..20], 0, 6, 0, (byte)(packet.Length - 20), .. packet[20..], 0];
            Assert.Equal(0, summed.Chunk(2).Sum(word => word.Length == 2 ? (word[0] << 8) + word[1] : 0) % 0xFFFF);
        }
    }

    [Theory]
    [InlineData("GET key\n")]
    [InlineData("GET key\r\n")]
    [InlineData("GET key\nGET / HTTP/1.1\r\n")]
    [InlineData("PUT key GET / HTTP/1.1\r\n")]
    [InlineData("DELETE FROM pages;\r\n")]
    [InlineData("GET / HTTP/1.0\r\n")]
    public void The_answer_to_a_request_of_another_protocol_does_not_change(string request)
    {
        var editor = new ResponseEditor();
        editor.TryEdit(Packet(from: 1, to: 2, sequence: 0, acknowledged: 700, request));

        Assert.False(editor.TryEdit(Packet(from: 2, to: 1, sequence: 700, acknowledged: 0, Response)));
    }

    [Fact]
    public void A_damaged_packet_throws_nothing_and_keeps_its_body()
    {
        var random = new Random(118);
        var editor = new ResponseEditor();
        var edits = 0;
        for (var i = 0; i < 50_000; i++)
        {
            editor.TryEdit(Packet(from: 1, to: 2, sequence: 0, acknowledged: 700, "GET / HTTP/1.1\r\n"));
            var packet = Packet(from: 2, to: 1, sequence: 700, acknowledged: 0, Response);
            packet = packet[..(random.Next(2) == 0 ? random.Next(4, packet.Length) : packet.Length)];
            packet[3] = (byte)packet.Length;
            packet[random.Next(packet.Length)] = (byte)random.Next(256);
            var before = packet.ToArray();

            var isEdited = editor.TryEdit(packet);

            var kept = isEdited ? 40 + Response.IndexOf("\r\n\r\n", StringComparison.Ordinal) + 4 : 0;
            Assert.True(before.Skip(kept).SequenceEqual(packet.Skip(kept)));
            edits += isEdited ? 1 : 0;
        }
        Assert.InRange(edits, 1_000, 49_000);
    }

    private static byte[] Packet(byte from, byte to, uint sequence, uint acknowledged, string data)
    {
        byte[] packet = [.. new byte[40], .. Encoding.ASCII.GetBytes(data)];
        packet[0] = 0x45;
        packet[3] = (byte)packet.Length;
        packet[15] = packet[21] = from;
        packet[19] = packet[23] = to;
        BinaryPrimitives.WriteUInt32BigEndian(packet.AsSpan(24), sequence);
        BinaryPrimitives.WriteUInt32BigEndian(packet.AsSpan(28), acknowledged);
        packet[32] = 5 << 4;
        return packet;
    }
}
