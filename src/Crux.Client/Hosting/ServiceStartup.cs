using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.Options;

namespace Crux.Client.Hosting;

/// <summary>
/// Puts the listener into Kestrel, and the services around the application's own pipeline. Routing comes before it, so that the application's authorization sees which
/// service is called; the services are run after it, where the application has not answered. What comes by another listener doesn't reach them.
/// </summary>
internal sealed class ServiceStartup(ServiceRun run, IEnumerable<ServicePoint> points, IOptions<CruxServiceOptions> options)
    : IStartupFilter, IConfigureOptions<KestrelServerOptions>
{
    public void Configure(KestrelServerOptions kestrel) => run.Listener.Listen(kestrel, BindAddress.Parse(options.Value.Bind));

    public Action<IApplicationBuilder> Configure(Action<IApplicationBuilder> next) => app =>
    {
        ServicePipeline.Use(app, run.Calls, run.Gate);
        ServicePipeline.LeaveOthers(app);
        next(app);
        app.UseEndpoints(endpoints =>
        {
            foreach (var point in points)
                point.Map(endpoints, point.Instance);
            ServicePipeline.MapStandard(endpoints);
            ServicePipeline.CheckApart(endpoints);
        });
    };
}
