using System.Net.Sockets;
using Crux.Contracts;
using Crux.Hordes;
using Crux.Intent.Hordes;
using Crux.Machines.Flock.Authority;
using Crux.Protos;
using Grpc.Core;
using Grpc.Core.Interceptors;
using Grpc.Net.Client;

namespace Crux.Operations;

/// <summary>An open connection to a node, with one deadline over everything that the command asks.</summary>
public sealed class NodeConnection : IDisposable
{
    // A whole registry comes in one answer: tens of thousands of entries fit.
    private const int MaxAnswerBytes = 64 << 20;

    private static readonly TimeSpan ElectionLimit = TimeSpan.FromSeconds(30),
        PingDelay = TimeSpan.FromSeconds(10),
        EarlyPingDelay = TimeSpan.FromSeconds(1);

    private readonly GrpcChannel _channel;
    private readonly bool _hasSigner;
    private readonly AsyncLocal<string?> _hordeOfFlow = new();
    private readonly TimeSpan _timeout;
    private ClaimedAuthority? _authority;
    private HordeListing? _hordeRecords;
    private string _horde = "";

    private NodeConnection(
        Stream first,
        Func<CancellationToken, Task<Stream>> connect,
        DateTime deadline,
        TimeSpan timeout,
        Interceptor? signer,
        TimeSpan pingDelay
    )
    {
        Deadline = deadline;
        _timeout = timeout;
        Stream? opened = first;
        _channel = GrpcChannel.ForAddress(
            "http://localhost",
            new GrpcChannelOptions
            {
                MaxReceiveMessageSize = MaxAnswerBytes,
                DisposeHttpClient = true,
                HttpHandler = new SocketsHttpHandler
                {
                    // A proxy of the environment is for the network; this goes where it was told to.
                    UseProxy = false,
                    // Whoever watches takes silence for nothing that happens: that somebody is there has to be asked.
                    KeepAlivePingDelay = pingDelay,
                    KeepAlivePingTimeout = TimeSpan.FromSeconds(5),
                    ConnectCallback = async (_, token) =>
                        Interlocked.Exchange(ref opened, null) ?? await connect(token),
                },
            }
        );
        _hasSigner = signer is not null;
        var signed = signer is null ? _channel.CreateCallInvoker() : _channel.Intercept(signer);
        var invoker = Invoker = signed.Intercept(WithOwnHeaders);
        Operator = new Operator.OperatorClient(invoker);
        Reeve = new Reeve.ReeveClient(invoker);
        Rules = new RuleDesk.RuleDeskClient(invoker);
        Keys = new KeyTurns.KeyTurnsClient(invoker);
        KeyNames = new KeyNames.KeyNamesClient(invoker);
        Health = new HealthDesk.HealthDeskClient(invoker);
    }

    /// <summary>For the clients of the node's systems.</summary>
    public CallInvoker Invoker { get; }

    public Operator.OperatorClient Operator { get; }

    public Reeve.ReeveClient Reeve { get; }

    public RuleDesk.RuleDeskClient Rules { get; }

    public KeyTurns.KeyTurnsClient Keys { get; }

    public KeyNames.KeyNamesClient KeyNames { get; }

    public HealthDesk.HealthDeskClient Health { get; }

    /// <summary>The horde to which the node limits each call; empty for none. Setting it affects only the present asynchronous flow.</summary>
    public string Horde
    {
        get => _hordeOfFlow.Value ?? _horde;
        set => _hordeOfFlow.Value = value;
    }

    /// <summary>What the node says of the horde that was entered.</summary>
    public HordeBook Hordes => field ??= HordeBook.Of(_hordeRecords?.Entries ?? []);

    /// <summary>Limits all further calls to a horde. It fails on a node that would ignore the limit.</summary>
    public async Task EnterAsync(string horde, CancellationToken cancellationToken)
    {
        if ((_horde = horde).Length == 0)
            return;
        if (horde == (await GetAuthorityAsync(cancellationToken)).Reply.Flock)
            _horde = "";
        else
            _hordeRecords = await new HordeDesk.HordeDeskClient(Invoker).ReadAsync(new(), Within(cancellationToken));
    }

    /// <summary>A name as it is signed.</summary>
    public string Qualify(string name) => HordeNames.Qualify(Horde, name);

    /// <summary>Connects to the node behind the socket.</summary>
    /// <exception cref="Failure">Nobody is there; the message says what to do.</exception>
    public static Task<NodeConnection> OpenAsync(
        string path,
        TimeSpan timeout,
        CancellationToken cancellationToken,
        Interceptor? signer = null
    ) =>
        OpenAsync(
            async token => new NetworkStream(await NodeSocket.ConnectAsync(path, timeout, token), ownsSocket: true),
            timeout,
            signer,
            cancellationToken
        );

    /// <summary>Connects to a node at a distance.</summary>
    /// <exception cref="Failure">Nobody is there, or somebody else; the message says what to do.</exception>
    public static Task<NodeConnection> OpenAsync(
        RemoteNode node,
        TimeSpan timeout,
        CancellationToken cancellationToken,
        Interceptor? signer = null
    ) => OpenAsync(node.ConnectAsync, timeout, signer, cancellationToken);

    /// <summary>Connects to the first node that answers. That one gets the whole timeout.</summary>
    /// <exception cref="Failure">None does; the message says what to do.</exception>
    internal static async Task<NodeConnection> OpenAsync(
        NodeFailover nodes,
        SessionOptions options,
        CancellationToken cancellationToken
    )
    {
        var first = await nodes.ConnectAsync(cancellationToken);
        var pingDelay = options.FailsOverEarly ? EarlyPingDelay : PingDelay;
        return new(
            first,
            nodes.ConnectAsync,
            DateTime.UtcNow + options.Timeout,
            options.Timeout,
            options.Interceptor,
            pingDelay
        );
    }

    private static async Task<NodeConnection> OpenAsync(
        Func<CancellationToken, Task<Stream>> connect,
        TimeSpan timeout,
        Interceptor? signer,
        CancellationToken cancellationToken
    )
    {
        var deadline = DateTime.UtcNow + timeout;
        return new NodeConnection(await connect(cancellationToken), connect, deadline, timeout, signer, PingDelay);
    }

    /// <summary>When the command's time is over.</summary>
    public DateTime Deadline { get; }

    /// <summary>The number of the last order that the node took; null where there is none.</summary>
    public ulong? Taken { get; set; }

    /// <summary>Why the flock may not hear of that order; empty where nothing is known to be in the way.</summary>
    public string Unheard { get; set; } = "";

    /// <summary>Who has that order, as the end of a sentence.</summary>
    public string Spread =>
        Unheard.Length == 0 ? "every member has it within seconds" : "only those that this node reaches have it";

    /// <summary>The ids of the doubts in which the operator takes the node's word.</summary>
    public IReadOnlyList<string> Believed { get; set; } = [];

    /// <summary>Whether the command only shows what it would change, which the role view may do too.</summary>
    public bool IsDryRun { get; set; }

    /// <summary>What <see cref="GetScrutinyAsync"/> gave; null until then.</summary>
    public OrderScrutiny? Scrutiny { get; private set; }

    /// <summary>What the node says of operators and orders; it is asked once.</summary>
    /// <remarks>The call gets the whole timeout, because a command may need it only after long local work, such as building an image.</remarks>
    public async Task<ClaimedAuthority> GetAuthorityAsync(CancellationToken cancellationToken) =>
        _authority ??= new(
            await Operator.GetAuthorityAsync(
                new(),
                deadline: DateTime.UtcNow + _timeout,
                cancellationToken: cancellationToken
            )
        );

    /// <summary>Like <see cref="Invoker"/>, and it signs changes. A connection that has a signer keeps its own.</summary>
    public CallInvoker SignedBy(Interceptor signer) =>
        _hasSigner ? Invoker : _channel.Intercept(signer).Intercept(WithOwnHeaders);

    /// <summary>Call it before work that an older node would do without this release's checks.</summary>
    /// <exception cref="Failure">The node, or another live one, runs an earlier release.</exception>
    public async Task DemandUpgradedFlockAsync(CancellationToken cancellationToken)
    {
        var flock = (await GetAuthorityAsync(cancellationToken)).Reply;
        var node = flock.OldestNode.Length > 0 ? flock.OldestNode : "this node";
        if (
            ProtocolVersion.FindRefusal($"The fulcrum on {node}", flock.Protocol, ProtocolVersion.Current) is
            { } refusal
        )
            throw new Failure(ExitCode.Refused, $"{refusal} Until then, use the crux of its release.");
    }

    /// <summary>What the node says of operators and orders, beside what the command's key has seen before.</summary>
    /// <exception cref="Failure">The key or its files can't be used; the message says what to do.</exception>
    public async Task<OrderScrutiny> GetScrutinyAsync(string keyPath, CancellationToken cancellationToken)
    {
        if (Scrutiny is not null)
            return Scrutiny;
        using var key = OperatorOrders.Read(keyPath);
        var known = new KnownFlocks(keyPath);
        return Scrutiny = new(
            await GetAuthorityAsync(cancellationToken),
            known,
            OperatorRoster.KeyOf(key.PublicKey),
            Believed
        );
    }

    /// <summary>For a call that is one question and one answer.</summary>
    public CallOptions Within(CancellationToken cancellationToken) =>
        new(deadline: Deadline, cancellationToken: cancellationToken);

    /// <summary>For a call that reaches group info, which retries through an election before it says what is wrong.</summary>
    public CallOptions WithinElection(CancellationToken cancellationToken) =>
        new(deadline: new[] { Deadline, DateTime.UtcNow + ElectionLimit }.Max(), cancellationToken: cancellationToken);

    public void Dispose()
    {
        _authority?.Dispose();
        _channel.Dispose();
    }

    private Metadata WithOwnHeaders(Metadata headers)
    {
        Metadata all = [.. headers, new(ProtocolVersion.Header, $"{ProtocolVersion.Current}")];
        if (Horde.Length > 0)
            all.Add(HordeNames.Header, Horde);
        return all;
    }
}
