using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Crux.Node.Systems;
using Crux.Services;
using Crux.Store.Discovery;
using Grpc.Core;
using Grpc.Core.Interceptors;
using Grpc.Net.Client;

namespace Crux.Store.Etcd;

/// <summary>A TLS channel to one of etcd's endpoints. After a failure it takes the next, and reads the certificates again.</summary>
/// <remarks>Thread-safe.</remarks>
internal sealed class EtcdConnection(EtcdOptions options) : IDisposable
{
    /// <summary>A member without a leader then fails calls and watches, and does not leave them waiting.</summary>
    public static readonly Metadata NeedsLeader = new() { { "hasleader", "true" } };

    /// <summary>A listing that is larger fails.</summary>
    private const int MaxReplyBytes = 4 * InfoLimits.MaxStoreBytes;

    private static readonly TimeSpan PingPeriod = TimeSpan.FromSeconds(10);

    private readonly Lock _gate = new();
    private readonly string[] _endpoints = options.SplitEndpoints();
    private int _turn = Random.Shared.Next(1 << 16);
    private GrpcChannel? _channel;
    private bool _isDisposed;

    public bool IsOpen => _channel is not null;

    /// <summary>Whether etcd has answered, and would give the same answer again.</summary>
    public static bool IsRefusal(RpcException problem) =>
        problem.StatusCode
            is StatusCode.InvalidArgument
                or StatusCode.ResourceExhausted
                or StatusCode.PermissionDenied
                or StatusCode.Unauthenticated
        && !IsBusy(problem);

    /// <summary>Whether the request has certainly had no effect.</summary>
    public static bool IsUnsent(RpcException problem) =>
        InfoPeers.IsUnconnected(problem) || problem.Status.DebugException is SocketException || IsBusy(problem);

    public string Describe(RpcException problem)
    {
        var reason = problem.Status.DebugException?.GetBaseException().Message
            ?? (problem.Status.Detail.Length > 0 ? problem.Status.Detail : $"{problem.StatusCode}");
        if (IsBusy(problem))
            return $"etcd at {options.Endpoints} is overloaded: {reason}. Check the load and the disks of its members.";
        return IsRefusal(problem)
            ? $"etcd refused: {reason.TrimEnd('.')}. Check its quota, its limits on requests, and this node's permissions there."
            : $"etcd at {options.Endpoints} did not answer: {reason.TrimEnd('.')}. Check that it runs, and the certificates in Crux:Etcd.";
    }

    /// <summary>One attempt. Every failure other than the caller's cancellation is an <see cref="RpcException"/>.</summary>
    public async Task<T> UseAsync<T>(Func<CallInvoker, Task<T>> call, CancellationToken cancellationToken)
    {
        GrpcChannel? channel = null;
        try
        {
            lock (_gate)
                channel = _channel ??= Open(_endpoints[_turn = (_turn + 1) % _endpoints.Length]);
            return await call(channel.Intercept(WriteFaultInterceptor.Instance));
        }
        catch (Exception problem)
            when (problem is RpcException failure
                    ? !IsRefusal(failure) && !IsBusy(failure) && failure is not GroupInfoException
                    : problem
                        is InvalidOperationException
                            or OperationCanceledException
                            or IOException
                            or UnauthorizedAccessException
                            or CryptographicException
                            or ArgumentException
            )
        {
            cancellationToken.ThrowIfCancellationRequested();
            if (Interlocked.CompareExchange(ref _channel, null, channel) == channel)
                channel?.Dispose();
            throw problem as RpcException ?? new RpcException(new Status(StatusCode.Unavailable, problem.Message));
        }
    }

    public void Dispose()
    {
        lock (_gate)
            _isDisposed = true;
        Interlocked.Exchange(ref _channel, null)?.Dispose();
    }

    // A member says this before it proposes a request, while it is far behind in applying. A full database has the same status code.
    public static bool IsBusy(RpcException problem) =>
        problem.Status is { StatusCode: StatusCode.ResourceExhausted, Detail: "etcdserver: too many requests" };

    private static X509Certificate2Collection ReadCertificates(string path)
    {
        var certificates = new X509Certificate2Collection();
        certificates.ImportFromPemFile(path);
        return certificates.Count > 0
            ? certificates
            : throw new CryptographicException($"{path} holds no certificate in PEM.");
    }

    private GrpcChannel Open(string endpoint)
    {
        ObjectDisposedException.ThrowIf(_isDisposed, this);
        var tls = new SslClientAuthenticationOptions();
        if (options.CaFile is { Length: > 0 } roots)
        {
            tls.CertificateChainPolicy = new X509ChainPolicy
            {
                TrustMode = X509ChainTrustMode.CustomRootTrust,
                RevocationMode = X509RevocationMode.NoCheck,
                DisableCertificateDownloads = true,
            };
            tls.CertificateChainPolicy.CustomTrustStore.AddRange(ReadCertificates(roots));
        }
        if (options.CertFile is { Length: > 0 } own)
        {
            var certificate = X509Certificate2.CreateFromPemFile(
                own,
                string.IsNullOrEmpty(options.KeyFile) ? null : options.KeyFile
            );
            tls.ClientCertificateContext = SslStreamCertificateContext.Create(
                certificate,
                ReadCertificates(own),
                offline: true
            );
        }
        var handler = new SocketsHttpHandler
        {
            UseProxy = false,
            SslOptions = tls,
            KeepAlivePingDelay = PingPeriod,
            KeepAlivePingTimeout = PingPeriod,
            KeepAlivePingPolicy = HttpKeepAlivePingPolicy.WithActiveRequests,
        };
        return GrpcChannel.ForAddress(
            endpoint,
            new GrpcChannelOptions
            {
                HttpHandler = handler,
                DisposeHttpClient = true,
                MaxReceiveMessageSize = MaxReplyBytes,
            }
        );
    }
}
