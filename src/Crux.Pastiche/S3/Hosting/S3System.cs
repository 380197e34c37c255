using System.Security.Cryptography;
using Crux.Node;
using Crux.Node.Systems;
using Crux.Pastiche.Hosting;
using Crux.Pastiche.S3.Keys;
using Crux.Pastiche.S3.Storage;
using Crux.Store;
using Google.Protobuf;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using ServiceDescriptor = Google.Protobuf.Reflection.ServiceDescriptor;

namespace Crux.Pastiche.S3.Hosting;

/// <summary>S3 on one node. Every node manages keys and protects the objects' files; only a node with <c>--s3</c> listens.</summary>
public sealed class S3System : INodeSystem, IDisposable
{
    private readonly IGroupInfo _info;
    private readonly NodeContext _context;
    private readonly PasticheParts _pastiche;
    private readonly ObjectIndex _index;
    private readonly EndpointDirectory _directory;
    private readonly (S3Handler Handler, S3Listener Listener, S3Endpoint Description)? _endpoint;

    /// <summary>Makes the system, after group info, pastiche and the <see cref="IArtifactPublisher"/>.</summary>
    /// <exception cref="NodeStartException">The endpoint's port, certificate or folder can't be used.</exception>
    public S3System(NodeContext context, IGroupInfo info, PasticheSystem pastiche, IArtifactPublisher? publisher)
    {
        _info = info;
        (_context, _pastiche) = (context, pastiche.Parts);
        _index = new ObjectIndex(info, context.Clock.Time, context.Facts.Id);
        _pastiche.Retention.KeepInFlock(_index.ListReferencesAsync);
        _endpoint = context.Options.S3.EndPoint is null ? null : Open(publisher);
        _directory = new EndpointDirectory(context, info, _pastiche.Network, _endpoint?.Description);
    }

    /// <inheritdoc/>
    public IReadOnlyList<ServiceDescriptor> OperatorServices => [S3Desk.Descriptor];

    /// <inheritdoc/>
    public void AddServices(IServiceCollection services)
    {
        services.AddSingleton(new S3DeskService(_context, _info, _directory));
        if (_endpoint is { } endpoint)
            services.AddSingleton(new S3PeerService(endpoint.Description));
    }

    /// <inheritdoc/>
    public void MapOperatorServices(IEndpointRouteBuilder routes) => routes.MapGrpcService<S3DeskService>();

    /// <inheritdoc/>
    public void MapPeerServices(IEndpointRouteBuilder routes)
    {
        if (_endpoint is not null)
            routes.MapGrpcService<S3PeerService>();
    }

    /// <inheritdoc/>
    public async Task RunAsync(CancellationToken stopping)
    {
        if (_endpoint is not var (handler, listener, description))
            return;
        _pastiche.Reporter.S3Listening(description.Url);
        using var end = CancellationTokenSource.CreateLinkedTokenSource(stopping);
        Task[] loops =
        [
            listener.RunAsync(handler.HandleAsync, end.Token),
            handler.ExpireUploadsAsync(end.Token),
            _directory.RegisterAsync(end.Token),
        ];
        await Task.WhenAny(loops);
        await end.CancelAsync();
        await Task.WhenAll(loops);
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        _endpoint?.Listener.Dispose();
        _endpoint?.Handler.Dispose();
        _index.Dispose();
    }

    private (S3Handler, S3Listener, S3Endpoint) Open(IArtifactPublisher? publisher)
    {
        var folder = Path.Join(_pastiche.Store.Layout.Root, "s3-v1");
        try
        {
            var (handler, listener) = (
                new S3Handler(_context, _info, publisher, _pastiche, _index, folder),
                new S3Listener(_context.Options.S3, _pastiche.Reporter)
            );
            var url = listener.UrlOn(_context.Facts.Address.ToIPAddress());
            return (
                handler,
                listener,
                new S3Endpoint
                {
                    Node = _context.Facts.Name,
                    Url = url,
                    PublicKey = ByteString.CopyFrom(handler.Keys.PublicKey),
                }
            );
        }
        catch (Exception problem)
            when (PasticheFault.IsOfDisk(problem) || problem is CryptographicException or ArgumentException)
        {
            throw new NodeStartException(
                $"The S3 endpoint can't use {folder}: {problem.Message} Repair the disk, or delete that folder and run 'crux s3 key share' for each key.",
                problem
            );
        }
    }
}
