using System.Net;
using System.Net.Sockets;
using System.Text;
using Crux.Listening;
using Crux.Node;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.AspNetCore.Server.Kestrel.Https;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Crux.Pastiche.S3.Hosting;

/// <summary>The HTTP server of the S3 endpoint. It has no logger, because Kestrel's would write presigned URLs.</summary>
internal sealed class S3Listener : IDisposable
{
    /// <summary>Connections at once. Another is closed.</summary>
    private const int MaxConnections = 512;

    private readonly IPEndPoint _endPoint;
    private readonly ServerCertificate? _certificate;
    private readonly Socket _socket;

    /// <summary>Takes the port. Connections wait until the server runs.</summary>
    /// <exception cref="NodeStartException">The port or the certificate can't be used.</exception>
    public S3Listener(S3Options options, PasticheReporter reporter)
    {
        (_endPoint, _certificate) = (
            options.EndPoint!,
            options.HasTls ? new ServerCertificate(options, reporter) : null
        );
        _certificate?.Read();
        try
        {
            _socket = SocketTransportOptions.CreateDefaultBoundListenSocket(_endPoint);
            _socket.Listen();
        }
        catch (SocketException problem)
        {
            throw new NodeStartException(
                $"The S3 endpoint can't listen on {_endPoint}: {problem.Message}. Give --s3 another address or port.",
                problem
            );
        }
    }

    public string UrlOn(IPAddress nodeAddress) =>
        (_certificate is null ? "http://" : "https://")
        + (
            _endPoint.Address.Equals(IPAddress.Any) || _endPoint.Address.Equals(IPAddress.IPv6Any)
                ? new IPEndPoint(nodeAddress, _endPoint.Port)
                : _endPoint
        );

    public async Task RunAsync(RequestDelegate handle, CancellationToken stopping)
    {
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions { ApplicationName = "crux" });
        builder.WebHost.UseKestrelCore().ConfigureKestrel(Configure);
        builder
            .Services.AddSingleton<IHostLifetime, NoSignals>()
            .AddSingleton<IMemoryPoolFactory<byte>, LargeBlockPool>()
            .Configure<SocketTransportOptions>(sockets => sockets.CreateBoundListenSocket = _ => _socket)
            .Configure<HostOptions>(host => host.ShutdownTimeout = GrpcHost.DrainLimit);
        var app = builder.Build();
        app.Run(handle);
        await app.RunAsync(stopping);
    }

    public void Dispose() => _socket.Dispose();

    private void Configure(KestrelServerOptions kestrel)
    {
        kestrel.AddServerHeader = false;
        // Latin-1 keeps the bytes of metadata as they are.
        kestrel.RequestHeaderEncodingSelector = kestrel.ResponseHeaderEncodingSelector = _ => Encoding.Latin1;
        // Payload has its own limits on size and silence.
        (
            kestrel.Limits.MaxRequestBodySize,
            kestrel.Limits.MinRequestBodyDataRate,
            kestrel.Limits.MaxConcurrentConnections
        ) = (null, null, MaxConnections);
        kestrel.Listen(_endPoint, listen =>
        {
            listen.Protocols = HttpProtocols.Http1;
            if (_certificate is not null)
                listen.UseHttps(
                    new TlsHandshakeCallbackOptions { OnConnection = _ => ValueTask.FromResult(_certificate.Read()) }
                );
        });
    }
}
