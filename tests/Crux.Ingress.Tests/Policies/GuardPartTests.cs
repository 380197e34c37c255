using System.Net;
using Crux.Ingress.Policies;
using Crux.Ingress.Tcp;

namespace Crux.Ingress.Tests.Policies;

/// <summary>The rate limit, the htpasswd file and the PROXY protocol, without a gateway.</summary>
public sealed class GuardPartTests
{
    [Fact]
    public void A_limit_refills_at_its_rate_and_a_flood_of_addresses_does_not_reset_it()
    {
        var limit = new RateLimit(perSecond: 0.5, burst: 2);
        var client = IPAddress.Parse("2001:db8::1");

        Assert.Equal([0, 0, 2], Enumerable.Range(0, 3).Select(_ => limit.Take(client, 0).TotalSeconds));
        var admitted = Enumerable
            .Range(0, RateLimit.MaxClients + 100)
            .Count(number => limit.Take(new(number), 0) == TimeSpan.Zero);
        Assert.Equal(RateLimit.MaxClients + 1, admitted);
        Assert.NotEqual(TimeSpan.Zero, limit.Take(IPAddress.Parse("2001:db8::2"), 1_000));
        Assert.Equal(TimeSpan.Zero, limit.Take(client, 2_000));
    }

    [Fact]
    public void A_password_file_is_read_as_editors_save_it()
    {
        var file = new PasswordFile(
            "\uFEFFann:{SHA}a=\r\n\r\n# bob left\r\n eve:$apr1$a$b:a comment \r\njoe:plain\r\n"
        );

        Assert.Equal(["ann {SHA}a=", "eve $apr1$a$b"], file.Hashes.Select(it => $"{it.Key} {it.Value}"));
        Assert.Equal(5, file.FirstBadLine);
    }

    [Theory]
    [InlineData(1, "192.0.2.1:1", "10.0.0.1:65535")]
    [InlineData(1, "[2001:db8::1]:1", "10.0.0.1:80")]
    [InlineData(2, "192.0.2.1:1", "10.0.0.1:65535")]
    [InlineData(2, "192.0.2.1:1", "[2001:db8::1]:80")]
    public async Task A_header_is_read_back_and_a_damaged_one_only_ends_the_connection(
        int version,
        string from,
        string to
    )
    {
        var token = TestContext.Current.CancellationToken;
        var header = ProxyProtocol.Write(version, IPEndPoint.Parse(from), IPEndPoint.Parse(to));
        using var stream = new MemoryStream([.. header, 1, 2]);

        Assert.Equal((IPEndPoint.Parse(from), IPEndPoint.Parse(to)), await ProxyProtocol.ReadAsync(stream, token));
        Assert.Equal(header.Length, stream.Position);

        var random = new Random(121);
        for (var round = 0; round < 500; round++)
        {
            byte[] damaged = [.. header, .. new byte[random.Next(200)]];
            damaged[random.Next(header.Length)] = (byte)random.Next(256);
            using var other = new MemoryStream(damaged);
            Assert.True(
                await Record.ExceptionAsync(() => ProxyProtocol.ReadAsync(other, token)) is null or IOException
            );
        }
    }
}
