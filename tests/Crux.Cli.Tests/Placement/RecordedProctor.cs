using System.Collections.Concurrent;
using Crux.Listening;
using Crux.Placement;
using Crux.Scheduling;
using Crux.Scheduling.Proctor;
using Grpc.Core;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Crux.Cli.Tests.Placement;

/// <summary>Replays proctor's state on a Unix socket.</summary>
internal sealed class RecordedProctor : Placements.PlacementsBase, IAsyncDisposable
{
    private const int PerPart = 100;

    private readonly TemporaryFolder _folder = new();
    private readonly WebApplication _app;

    /// <summary>Services s0, s1 and so on, whose instances all serve.</summary>
    public RecordedProctor(int services, int instancesEach)
    {
        foreach (var name in Enumerable.Range(0, services).Select(number => $"s{number}").Order(StringComparer.Ordinal))
        {
            State.Services.Add(
                new ServiceState
                {
                    Name = name,
                    Instance = $"{name}_1",
                    Wanted = instancesEach,
                    Ready = instancesEach,
                }
            );
            State.Instances.AddRange(
                Enumerable
                    .Range(0, instancesEach)
                    .Select(index => new InstanceState
                    {
                        Name = name,
                        Node = $"n{index}",
                        State = InstanceStates.Serving,
                        Status = new()
                        {
                            Id = $"{name}.{index}.a",
                            Instance = $"{name}_1",
                            Index = index,
                            Pid = index + 2,
                        },
                    })
            );
        }
        var builder = WebApplication.CreateEmptyBuilder(new());
        builder
            .WebHost.UseKestrelCore()
            .ConfigureKestrel(kestrel =>
                kestrel.ListenUnixSocket(Socket, listen => listen.Protocols = HttpProtocols.Http2)
            );
        builder.Services.AddSingleton<IHostLifetime, NoSignals>().AddSingleton(this).AddRoutingCore().AddGrpc();
        _app = builder.Build();
        _app.MapGrpcService<RecordedProctor>();
        _app.Start();
    }

    public string Socket => _folder.At("reeve.sock");

    public PlacementState State { get; } = new() { Revision = 1 };

    /// <summary>Runs after each part that has instances.</summary>
    public Func<CancellationToken, Task> AfterPart { get; set; } = _ => Task.CompletedTask;

    public ConcurrentQueue<StateRequest> Requests { get; } = [];

    public LogRequest? LogRequest { get; private set; }

    public Task<Transcript> RunAsync(string line) =>
        Transcript.OfAsync(["--socket", Socket, "--timeout", "60s", .. line.Split(' ')]);

    public override Task<IntentReply> Restart(NameRequest request, ServerCallContext context) =>
        Task.FromResult(new IntentReply { Changed = true, Revision = 1 });

    public override Task<IntentReply> Delete(NameRequest request, ServerCallContext context) =>
        Restart(request, context);

    public override Task GetLists(
        GetListsRequest request,
        IServerStreamWriter<ListState> responseStream,
        ServerCallContext context
    ) => responseStream.WriteAsync(new ListState { Name = "shop" }, context.CancellationToken);

    public override async Task GetState(
        StateRequest request,
        IServerStreamWriter<PlacementState> responseStream,
        ServerCallContext context
    )
    {
        Requests.Enqueue(request);
        var head = State.Clone();
        head.IsOrdered = request.SummarizeAbove == 0;
        if (request.SummarizeAbove > 0)
            InstanceSummary.Ensure(head, request);
        var instances = head.Instances.ToList();
        head.Instances.Clear();
        await responseStream.WriteAsync(head, context.CancellationToken);
        foreach (var part in instances.Chunk(PerPart))
        {
            await responseStream.WriteAsync(new PlacementState { Instances = { part } }, context.CancellationToken);
            await AfterPart(context.CancellationToken);
        }
    }

    public override async Task ReadLogs(
        LogRequest request,
        IServerStreamWriter<LogPart> responseStream,
        ServerCallContext context
    )
    {
        LogRequest = request;
        foreach (
            var instance in State.Instances.Where(it => !request.HasIndex || it.Status.Index == request.Index).Reverse()
        )
        {
            var part = new LogPart
            {
                Id = instance.Status.Id,
                Index = instance.Status.Index,
                Node = instance.Node,
                LineUnixMs = { 1 },
            };
            part.Output = Google.Protobuf.ByteString.CopyFromUtf8("hello\n");
            await responseStream.WriteAsync(part, context.CancellationToken);
        }
    }

    public async ValueTask DisposeAsync()
    {
        await _app.StopAsync(new CancellationToken(canceled: true));
        await _app.DisposeAsync();
        _folder.Dispose();
    }
}
