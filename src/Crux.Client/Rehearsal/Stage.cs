using Crux.Listening;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Hosting;

namespace Crux.Client.Rehearsal;

/// <summary>A node of its own for a dry run: a socket in a directory that only this user may enter, and nothing behind it.</summary>
internal sealed class Stage : IAsyncDisposable
{
    private readonly string _directory;
    private readonly WebApplication _host;

    private Stage(string directory)
    {
        _directory = directory;
        try
        {
            _host = Build();
        }
        catch
        {
            Directory.Delete(directory, recursive: true);
            throw;
        }
    }

    public string Socket => Path.Combine(_directory, "reeve.sock");

    public StageReeve Reeve { get; } = new();

    public StageRules Rules { get; } = new();

    /// <summary>Sets it up in a directory, and takes that away with itself.</summary>
    public static async Task<Stage> OpenAsync(string directory, CancellationToken cancellationToken)
    {
        var stage = new Stage(directory);
        try
        {
            await stage._host.StartAsync(cancellationToken);
            return stage;
        }
        catch
        {
            await stage.DisposeAsync();
            throw;
        }
    }

    public async ValueTask DisposeAsync()
    {
        await _host.StopAsync(new CancellationToken(canceled: true));
        await _host.DisposeAsync();
        Reeve.Dispose();
        Directory.Delete(_directory, recursive: true);
    }

    private WebApplication Build()
    {
        var builder = WebApplication.CreateEmptyBuilder(new());
        builder.WebHost.UseKestrelCore().ConfigureKestrel(kestrel => kestrel.ListenUnixSocket(Socket, listen => listen.Protocols = HttpProtocols.Http2));
        builder.Services.Replace(ServiceDescriptor.Singleton<IHostLifetime, NoSignals>());
        builder.Services.AddRoutingCore();
        builder.Services.AddGrpc();
        builder.Services.AddSingleton(Reeve).AddSingleton(Rules);
        var host = builder.Build();
        host.UseRouting();
        host.MapGrpcService<StageReeve>();
        host.MapGrpcService<StageRules>();
        return host;
    }
}
