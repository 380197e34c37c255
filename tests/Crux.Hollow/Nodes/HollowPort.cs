using System.Net;
using Crux.Node;
using Crux.Placement.Dean;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.AspNetCore.Server.Kestrel.Https;
using Microsoft.Extensions.DependencyInjection;

namespace Crux.Hollow.Nodes;

/// <summary>One listener for all hollow nodes of a process. The address that was called chooses the node and its certificate.</summary>
internal static class HollowPort
{
    public static async Task<WebApplication> StartAsync(HollowProcess process)
    {
        var handshake = new TlsHandshakeCallbackOptions
        {
            OnConnection = call => new(NodeAt(((IPEndPoint)call.Connection.LocalEndPoint!).Address).Server),
        };
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        // The process has a network namespace of its own, in which every address is a hollow node's.
        builder
            .WebHost.UseKestrelCore()
            .ConfigureKestrel(kestrel => kestrel.Listen(IPAddress.Any, CruxNodeOptions.DefaultPort, listen =>
                {
                    listen.Protocols = HttpProtocols.Http2;
                    listen.UseHttps(handshake);
                }));
        builder.Services.AddSingleton(process).AddHttpContextAccessor().AddRoutingCore().AddGrpc();
        builder.Services.AddScoped(services =>
            NodeAt(services.GetRequiredService<IHttpContextAccessor>().HttpContext!.Connection.LocalIpAddress!).Context
        );
        builder.Services.AddScoped(services =>
            NodeAt(services.GetRequiredService<IHttpContextAccessor>().HttpContext!.Connection.LocalIpAddress!).Picket
        );
        builder.Services.AddScoped(services =>
        {
            var node = NodeAt(
                services.GetRequiredService<IHttpContextAccessor>().HttpContext!.Connection.LocalIpAddress!
            );
            return new NodeLogs(
                node.Context,
                node.Picket,
                new(Path.Combine(node.Context.FlockDirectory, "logs"), node.Picket)
            );
        });
        var app = builder.Build();
        app.UseRouting();
        app.MapGrpcService<DeanPeersService>();
        app.MapGrpcService<HollowSurveyService>();
        await app.StartAsync();
        return app;

        HollowNode NodeAt(IPAddress address) =>
            process.Find(address) ?? throw new IOException($"{address} is switched off.");
    }
}
