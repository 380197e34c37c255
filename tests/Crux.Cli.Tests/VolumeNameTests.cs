using Crux.Backups;
using Crux.Cli.Tests.Manifests;
using Crux.Node.Systems;
using Crux.Node.Tests.Systems;
using Crux.Operations;
using Crux.Placement;
using Crux.Scheduling;
using Crux.Scheduling.Volumes;
using Grpc.Core;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using ServiceDescriptor = Google.Protobuf.Reflection.ServiceDescriptor;

namespace Crux.Cli.Tests;

public sealed class VolumeNameTests
{
    private const string Started = "The job has reached the node.";

    [Fact]
    public async Task A_restore_overwrites_no_volume_that_was_not_named_and_no_name_is_called_wrong_without_proctor()
    {
        var desk = new ShopDesk();
        await using var flock = new SystemsFlock([new("backups", _ => desk)]);
        await flock.StartAsync(1);
        var shell = new OperatorShell(flock);
        Task RestoreAsync(string arguments, string expected) =>
            shell.RunAsync($"volume restore {arguments} --to n1", expected, ExitCode.Refused);

        foreach (var name in new[] { "shop.static", "shop.0.static", "app1.0.static", "migrate1.0" })
            await RestoreAsync($"{name} --overwrite", "would also replace shop.0.uploads");
        foreach (var arguments in new[] { "shop.0", "app1.0", "shop.static --lost", "shop.static --as trial1.0" })
            await RestoreAsync($"{arguments} --overwrite", Started);
        Assert.Matches(@"db1\.0\.data .* db1\n", (await shell.RunAsync("volume ls")).Out);

        desk.State = new() { Unavailable = "This node knows no elected leader." };
        foreach (var verb in new[] { "snapshot", "snapshots", "restore", "move" })
            await shell.RunAsync($"volume {verb} shop.static", "knows no elected leader", ExitCode.Refused);
        await RestoreAsync("shop.0.static --overwrite", "would also replace shop.0.uploads");
    }

    internal sealed class ShopVolumes(ShopDesk desk) : Placements.PlacementsBase
    {
        public override Task GetState(
            StateRequest request,
            IServerStreamWriter<PlacementState> responseStream,
            ServerCallContext context
        ) => responseStream.WriteAsync(desk.State, context.CancellationToken);
    }

    /// <summary>Has one snapshot of two volumes, and refuses each job that reaches it.</summary>
    internal sealed class ShopDesk : BackupDesk.BackupDeskBase, INodeSystem
    {
        public PlacementState State { get; set; } =
            new()
            {
                Volumes =
                {
                    new VolumeState
                    {
                        Id = "shop.0.static",
                        List = "shop",
                        Users = { "app1", "migrate1" },
                    },
                    new VolumeState
                    {
                        Id = "shop.0.uploads",
                        List = "shop",
                        Users = { "app1" },
                    },
                    new VolumeState { Id = "db1.0.data", State = VolumeStates.InUse },
                },
            };

        public IReadOnlyList<ServiceDescriptor> OperatorServices => [BackupDesk.Descriptor, Placements.Descriptor];

        public void AddServices(IServiceCollection services) => services.AddSingleton(this);

        public void MapOperatorServices(IEndpointRouteBuilder routes)
        {
            routes.MapGrpcService<ShopDesk>();
            routes.MapGrpcService<ShopVolumes>();
        }

        public Task RunAsync(CancellationToken stopping) => Task.Delay(Timeout.InfiniteTimeSpan, stopping);

        public override Task<BackupState> GetState(BackupQuery request, ServerCallContext context) =>
            Task.FromResult(new BackupState());

        public override Task ListSnapshots(
            BackupQuery request,
            IServerStreamWriter<Snapshot> responseStream,
            ServerCallContext context
        ) =>
            responseStream.WriteAsync(
                new Snapshot
                {
                    Id = "1a2b3c4d",
                    Subject = request.Subject,
                    Volumes = { "static", "uploads" },
                },
                context.CancellationToken
            );

        public override Task Run(
            BackupJob request,
            IServerStreamWriter<JobNews> responseStream,
            ServerCallContext context
        ) => throw new RpcException(new(StatusCode.FailedPrecondition, Started));
    }
}
