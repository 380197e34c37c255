using Crux.Client.Attempts;
using Crux.Client.Selection;
using Grpc.Net.ClientFactory;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Options;

namespace Crux.Client;

/// <summary>Registers generated gRPC clients that call by selector.</summary>
public static class CruxClientServices
{
    /// <summary>
    /// Registers <typeparamref name="TClient"/> to call the best instance that fits <paramref name="selector"/>. Composes like
    /// <c>AddGrpcClient</c>: interceptors, call credentials and channel options go on what is returned.
    /// </summary>
    /// <param name="configure">Has the last word over what <c>Crux:*</c> says.</param>
    /// <exception cref="FormatException">The selector can't be parsed.</exception>
    public static IHttpClientBuilder AddCruxClient<TClient>(this IServiceCollection services, string selector, Action<CruxClientOptions>? configure = null)
        where TClient : class =>
        Add<TClient>(services, $"{typeof(TClient).FullName} {selector}", selector, configure);

    /// <summary>
    /// The same under a key (<c>[FromKeyedServices("eu")]</c>), for clients of one type that go to several places.
    /// </summary>
    /// <param name="key">What the client is asked for by.</param>
    /// <param name="configure">Has the last word over what <c>Crux:*</c> says.</param>
    /// <exception cref="FormatException">The selector can't be parsed.</exception>
    public static IHttpClientBuilder AddKeyedCruxClient<TClient>(this IServiceCollection services, object key, string selector, Action<CruxClientOptions>? configure = null)
        where TClient : class
    {
        var name = $"{typeof(TClient).FullName} {selector} {key}";
        var plain = services.Where(service => service.ServiceType == typeof(TClient) && !service.IsKeyedService).ToList();
        var builder = Add<TClient>(services, name, selector, configure);
        // The factory registers each client without a key too; whoever asks without one must not get this one.
        foreach (var extra in services.Where(service => service.ServiceType == typeof(TClient) && !service.IsKeyedService).Except(plain).ToList())
            services.Remove(extra);
        services.AddKeyedTransient(key, (provider, _) => provider.GetRequiredService<GrpcClientFactory>().CreateClient<TClient>(name));
        return builder;
    }

    private static IHttpClientBuilder Add<TClient>(IServiceCollection services, string name, string selector, Action<CruxClientOptions>? configure)
        where TClient : class
    {
        var parsed = Selector.Parse(selector);
        ClientSettings.AddServices(services);
        services.AddOptions<CruxClientOptions>(name)
            .Configure<IServiceProvider>((options, provider) => ClientSettings.Bind(provider, options))
            .Configure(options => configure?.Invoke(options))
            .ValidateDataAnnotations()
            .ValidateOnStart();
        services.TryAddSingleton<Routes>();
        Logging.LogLevelDriver.AddTo(services, name);
        Route RouteOf(IServiceProvider provider) =>
            provider.GetRequiredService<Routes>().Get(name, parsed, provider.GetRequiredService<IOptionsMonitor<CruxClientOptions>>().Get(name));
        var builder = services.AddGrpcClient<TClient>(name, options => options.Address = CruxChannel.Address)
            .ConfigureChannel((provider, channel) =>
                channel.MaxReceiveMessageSize = provider.GetRequiredService<IOptionsMonitor<CruxClientOptions>>().Get(name).MaxMessageBytes ?? channel.MaxReceiveMessageSize)
            // What the application says for all of its HTTP clients is about others: a handler that sends a request again would have it done twice, and one that
            // looks names up finds none. What is added to the returned builder comes later, and stays.
            .ConfigureAdditionalHttpMessageHandlers((handlers, _) => handlers.Clear())
            .ConfigurePrimaryHttpMessageHandler(provider => new RouteHandler(RouteOf(provider)))
            .RemoveAllLoggers();
        // A client may be added twice, and of two interceptors the outer one would take off what the inner one tells.
        if (services.Any(service => !service.IsKeyedService && service.ImplementationInstance is KnownClient known && known.Name == name))
            return builder;
        services.AddSingleton(new KnownClient(name));
        // After everything that the user adds: innermost, so that an interceptor sees one call however often it is placed.
        services.PostConfigure<GrpcClientFactoryOptions>(
            name,
            options => options.InterceptorRegistrations.Add(new(InterceptorScope.Channel, provider => new AttemptsInterceptor(RouteOf(provider)))));
        return builder;
    }

    private sealed record KnownClient(string Name);
}
