using Crux.Client.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;

namespace Crux.Client.Logging;

/// <summary>Runs <see cref="LiveLogLevels"/> in a host, under the names of its services, or else under that of its first client.</summary>
internal sealed class LogLevelDriver(IServiceProvider provider, string? clientOptions) : BackgroundService
{
    /// <param name="clientOptions">The name of a client's options; null for a service.</param>
    public static void AddTo(IServiceCollection services, string? clientOptions)
    {
        if (services.Any(service => service.ServiceType == typeof(LiveLogLevels)))
            return;
        new LiveLogLevels().AddTo(services);
        services.AddHostedService(provider => new LogLevelDriver(provider, clientOptions));
    }

    protected override Task ExecuteAsync(CancellationToken stoppingToken)
    {
        var levels = provider.GetRequiredService<LiveLogLevels>();
        if (provider.GetServices<ServicePoint>().Select(point => point.Instance.ToString()).ToList() is [_, ..] served)
            return levels.FollowAsync(
                provider.GetRequiredService<IOptions<CruxServiceOptions>>().Value.Socket,
                served,
                stoppingToken
            );
        var client = provider.GetRequiredService<IOptionsMonitor<CruxClientOptions>>().Get(clientOptions);
        return levels.FollowAsync(client.Socket, [client.ClientName ?? ProgramName.Current], stoppingToken);
    }
}
