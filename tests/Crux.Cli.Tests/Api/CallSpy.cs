using System.Collections.Concurrent;
using Crux.Node.Systems;
using Google.Protobuf.Reflection;
using Grpc.Core;
using Grpc.Core.Interceptors;
using Microsoft.Extensions.DependencyInjection;
using ServiceDescriptor = Google.Protobuf.Reflection.ServiceDescriptor;

namespace Crux.Cli.Tests.Api;

/// <summary>A node's last system. It notes the calls on its socket that have side effects, and have reached their handler.</summary>
internal sealed class CallSpy : Interceptor, INodeSystem
{
    private static readonly Lazy<Dictionary<string, ServiceDescriptor>> Services = new(() =>
        AppDomain
            .CurrentDomain.GetAssemblies()
            .Where(assembly => assembly.GetName().Name!.StartsWith("Crux.", StringComparison.Ordinal))
            .SelectMany(assembly => assembly.GetTypes())
            .Select(type => type.GetProperty("Descriptor"))
            .Where(property => property?.PropertyType == typeof(ServiceDescriptor))
            .Select(property => (ServiceDescriptor)property!.GetValue(null)!)
            .DistinctBy(service => service.FullName)
            .ToDictionary(service => service.FullName)
    );

    public ConcurrentQueue<string> Reached { get; } = [];

    public void AddServices(IServiceCollection services) =>
        services.AddSingleton(this).AddGrpc(grpc => grpc.Interceptors.Add<CallSpy>());

    public Task RunAsync(CancellationToken stopping) => Task.Delay(Timeout.Infinite, stopping);

    public override Task<TResponse> UnaryServerHandler<TRequest, TResponse>(
        TRequest request,
        ServerCallContext context,
        UnaryServerMethod<TRequest, TResponse> continuation
    ) => continuation(request, Note(context));

    public override Task<TResponse> ClientStreamingServerHandler<TRequest, TResponse>(
        IAsyncStreamReader<TRequest> requestStream,
        ServerCallContext context,
        ClientStreamingServerMethod<TRequest, TResponse> continuation
    ) => continuation(requestStream, Note(context));

    public override Task ServerStreamingServerHandler<TRequest, TResponse>(
        TRequest request,
        IServerStreamWriter<TResponse> responseStream,
        ServerCallContext context,
        ServerStreamingServerMethod<TRequest, TResponse> continuation
    ) => continuation(request, responseStream, Note(context));

    public override Task DuplexStreamingServerHandler<TRequest, TResponse>(
        IAsyncStreamReader<TRequest> requestStream,
        IServerStreamWriter<TResponse> responseStream,
        ServerCallContext context,
        DuplexStreamingServerMethod<TRequest, TResponse> continuation
    ) => continuation(requestStream, responseStream, Note(context));

    private ServerCallContext Note(ServerCallContext context)
    {
        var names = context.Method.Split('/');
        var method = Services.Value[names[1]].FindMethodByName(names[2]);
        var isOnSocket = context.GetHttpContext().Connection.LocalPort == 0;
        if (isOnSocket && method.GetOptions()?.IdempotencyLevel != MethodOptions.Types.IdempotencyLevel.NoSideEffects)
            Reached.Enqueue($"{names[1].Split('.')[^1]}/{names[2]}");
        return context;
    }
}
