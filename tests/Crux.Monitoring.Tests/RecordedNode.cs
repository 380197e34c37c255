using Crux.Listening;
using Crux.Protos;
using Crux.Scheduling;
using Google.Protobuf;
using Grpc.Core;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Crux.Monitoring.Tests;

/// <summary>Replays the answers of a generated flock that no machine could hold: racks of 40 nodes, each with 10 instances.</summary>
internal sealed class RecordedNode : Operator.OperatorBase
{
    private readonly ListMembersReply _members;
    private readonly byte[] _state;

    public RecordedNode(int nodes)
    {
        _members = new()
        {
            Members =
            {
                Enumerable
                    .Range(0, nodes)
                    .Select(i => new MemberInfo
                    {
                        Name = $"n{i}",
                        Rack = $"r{i / 40}",
                        Address = $"10.0.{i / 256}.{i % 256}:23123",
                        Unreachable = i == 85,
                    }),
            },
        };
        var instances = Enumerable
            .Range(0, 10 * nodes)
            .Select(i => new InstanceState
            {
                Name = $"s{i % 100}",
                Node = $"n{i / 10}",
                State = i % 5_000 == 4_999 ? InstanceStates.Backoff : InstanceStates.Serving,
                Status = new()
                {
                    Id = $"i{i}",
                    Instance = $"s{i % 100}_1",
                    Index = i / 100,
                    Pid = i + 2,
                    Ports = { ["http"] = 20_000 },
                },
            });
        _state = new PlacementState
        {
            Services =
            {
                Enumerable.Range(0, 100).Select(i => new ServiceState { Name = $"s{i}", Wanted = nodes / 10 }),
            },
            Instances = { instances },
        }.ToByteArray();
    }

    /// <summary>A volume whose second copy lacks a quarter.</summary>
    public static VolumeState Volume =>
        new()
        {
            Id = "db1.0.data",
            Node = "n1",
            State = "in-use",
            Replicas = new()
            {
                SizeBytes = 4L << 30,
                TotalBytes = 4L << 30,
                FreeBytes = 1L << 30,
                WaitsFor = "the copy on n2 to catch up",
                Copies =
                {
                    new CopyState
                    {
                        Node = "n1",
                        Primary = true,
                        State = "current",
                    },
                    new CopyState
                    {
                        Node = "n2",
                        State = "syncing",
                        OutOfSyncBytes = 1L << 30,
                    },
                },
            },
        };

    public StewardState Steward { get; set; } = StewardState.Ready;

    public async Task<WebApplication> ServeAsync(string socket)
    {
        var builder = WebApplication.CreateEmptyBuilder(new());
        builder
            .WebHost.UseKestrelCore()
            .ConfigureKestrel(kestrel =>
                kestrel.ListenUnixSocket(socket, listen => listen.Protocols = HttpProtocols.Http2)
            );
        builder.Services.AddSingleton<IHostLifetime, NoSignals>().AddSingleton(this).AddRoutingCore().AddGrpc();
        var app = builder.Build();
        app.MapGrpcService<RecordedNode>();
        app.MapGrpcService<Desk>();
        app.MapGrpcService<Proctor>();
        await app.StartAsync();
        return app;
    }

    public override Task<GetStatusReply> GetStatus(GetStatusRequest request, ServerCallContext context) =>
        Task.FromResult(
            new GetStatusReply
            {
                Node = new() { Name = "n0" },
                FlockId = "tests/large",
                MembersAlive = (uint)_members.Members.Count - 1,
                MembersUnreachable = 1,
                LeaderName = "n0",
                Steward = Steward,
            }
        );

    public override Task<ListMembersReply> ListMembers(ListMembersRequest request, ServerCallContext context) =>
        Task.FromResult(_members);

    public override Task<GetAuthorityReply> GetAuthority(GetAuthorityRequest request, ServerCallContext context) =>
        Task.FromResult(
            new GetAuthorityReply
            {
                Bloc = "tests",
                Flock = "large",
                Protocol = Contracts.ProtocolVersion.Current,
            }
        );

    private sealed class Proctor : Placement.Placements.PlacementsBase
    {
        public override Task GetState(
            StateRequest request,
            IServerStreamWriter<PlacementState> responseStream,
            ServerCallContext context
        ) => responseStream.WriteAsync(new PlacementState { Volumes = { Volume } }, context.CancellationToken);

        public override Task<PreviewReply> Preview(PreviewRequest request, ServerCallContext context)
        {
            var part = new LostPart
            {
                Kind = "service",
                Name = "db1",
                Reason = "the copy on n2 is not current",
            };
            return Task.FromResult(
                new PreviewReply
                {
                    Losses =
                    {
                        new NodeLoss { Node = "n1", Down = { part } },
                    },
                }
            );
        }
    }

    // Like the leader, it builds the whole state for an answer, and then reduces it.
    private sealed class Desk(RecordedNode node) : MonitorDesk.MonitorDeskBase
    {
        public override Task<Overview> GetOverview(StateRequest request, ServerCallContext context) =>
            Task.FromResult(Overviews.Of(PlacementState.Parser.ParseFrom(node._state), request));
    }
}
