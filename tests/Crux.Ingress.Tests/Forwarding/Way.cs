using System.Net;
using System.Text;

namespace Crux.Ingress.Tests.Forwarding;

/// <summary>How a client reaches a server. In the text of a request, a bar ends each line, and HOST stands for the host.</summary>
internal sealed record Way(IPEndPoint Address, string Host, bool IsHttp2, bool IsTls = false)
{
    public async Task<Peer> SendAsync(string request)
    {
        var client = await Peer.ConnectAsync(Address, IsTls);
        await client.SendAsync(request.Replace("HOST", Host).Replace("|", "\r\n"));
        return client;
    }

    /// <summary>Sends the request as it is written, and describes the answer.</summary>
    public async Task<string> CallAsync(string request)
    {
        using var client = await SendAsync(request);
        return await DescribeAsync(client.ReadAnswerAsync(request.StartsWith("HEAD", StringComparison.Ordinal)));
    }

    /// <summary>The same with .NET's client, which can speak HTTP/2.</summary>
    public Task<string> CallWithClientAsync(string request) => DescribeAsync(SendWithClientAsync(request));

    private static async Task<string> DescribeAsync(Task<string> answer)
    {
        try
        {
            // Each proxy has its own page for an error.
            return await answer is ['5', '0', '2', ..] ? "502" : await answer;
        }
        catch (Exception problem) when (problem is IOException or HttpRequestException)
        {
            return "broken";
        }
    }

    private async Task<string> SendWithClientAsync(string text)
    {
        var parts = text.Replace("HOST", Host).Split("||", 2);
        var lines = parts[0].Split('|');
        var words = lines[0].Split(' ');
        var url = new Uri(
            $"{(IsTls ? "https" : "http")}://{Address}{words[1]}",
            new UriCreationOptions { DangerousDisablePathAndQueryCanonicalization = true }
        );
        using var request = new HttpRequestMessage(new(words[0]), url)
        {
            Version = IsHttp2 ? HttpVersion.Version20 : HttpVersion.Version11,
            VersionPolicy = HttpVersionPolicy.RequestVersionExact,
            Content = parts[1].Length > 0 ? new ByteArrayContent(Encoding.Latin1.GetBytes(parts[1])) : null,
        };
        foreach (var field in lines.Skip(1).Select(line => line.Split(':', 2, StringSplitOptions.TrimEntries)))
        {
            if (!request.Headers.TryAddWithoutValidation(field[0], field[1]))
                request.Content?.Headers.TryAddWithoutValidation(field[0], field[1]);
        }
        using var client = new HttpClient(
            new SocketsHttpHandler
            {
                UseProxy = false,
                SslOptions = Peer.AnyCertificate,
                UseCookies = false,
                AllowAutoRedirect = false,
                RequestHeaderEncodingSelector = (_, _) => Encoding.Latin1,
                ResponseHeaderEncodingSelector = (_, _) => Encoding.Latin1,
            }
        );
        using var response = await client.SendAsync(request);
        var headers = response.Headers.NonValidated.Concat(response.Content.Headers.NonValidated);
        var fields = headers.SelectMany(it => it.Value.Select(value => (it.Key, value)));
        return $"{(int)response.StatusCode}\n{Peer.Describe(fields)}\n{Encoding.Latin1.GetString(await response.Content.ReadAsByteArrayAsync())}";
    }
}
