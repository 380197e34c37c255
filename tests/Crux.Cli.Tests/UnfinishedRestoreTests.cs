using Crux.Backups;
using Crux.Cli.Tests.Manifests;
using Crux.Node.Systems;
using Crux.Node.Tests.Systems;
using Crux.Operations;
using Crux.Placement;
using Crux.Scheduling;
using Grpc.Core;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using ServiceDescriptor = Google.Protobuf.Reflection.ServiceDescriptor;

namespace Crux.Cli.Tests;

public sealed class UnfinishedRestoreTests
{
    private const string Restore = "volume restore db1.0 --to n1",
        Open = "nothing resumes it";

    [Fact]
    public async Task A_restore_that_is_cut_off_says_what_holds_of_the_data_and_a_plain_refusal_does_not()
    {
        var desk = new FailingDesk();
        await using var flock = new SystemsFlock([new("backups", _ => desk)]);
        await flock.StartAsync(1);
        var shell = new OperatorShell(flock);

        desk.Ending = ("", new(StatusCode.Unavailable, "killed"));
        await shell.RunAsync(
            $"{Restore} --overwrite",
            "The data of db1.0 may or may not be replaced",
            ExitCode.Unreachable
        );
        desk.Ending = ("Restoring 1 MiB on n1", new(StatusCode.FailedPrecondition, "The node n1 has gone away."));
        await shell.RunAsync(
            Restore,
            $"has gone away. The restore was not confirmed, and {Open}. No data was deleted",
            ExitCode.Refused
        );

        desk.Ending = (
            "Restoring 1 MiB on n1",
            new(StatusCode.FailedPrecondition, "'restic restore' failed on n1: exit code 1.")
        );
        Assert.DoesNotContain(Open, (await shell.RunAsync(Restore, "exit code 1", ExitCode.Refused)).Error);
        desk.Ending = ("", new(StatusCode.FailedPrecondition, "Add --overwrite."));
        Assert.DoesNotContain(Open, (await shell.RunAsync(Restore, "Add --overwrite", ExitCode.Refused)).Error);
    }

    /// <summary>A restore first looks its name up among the flock's volumes.</summary>
    internal sealed class NoVolumes : Placements.PlacementsBase
    {
        public override Task GetState(
            StateRequest request,
            IServerStreamWriter<PlacementState> responseStream,
            ServerCallContext context
        ) => responseStream.WriteAsync(new PlacementState(), context.CancellationToken);
    }

    /// <summary>Has one snapshot, and ends each job with a step and an error.</summary>
    internal sealed class FailingDesk : BackupDesk.BackupDeskBase, INodeSystem
    {
        public (string Step, Status Error) Ending { get; set; }

        public IReadOnlyList<ServiceDescriptor> OperatorServices => [BackupDesk.Descriptor, Placements.Descriptor];

        public void AddServices(IServiceCollection services) => services.AddSingleton(this);

        public void MapOperatorServices(IEndpointRouteBuilder routes)
        {
            routes.MapGrpcService<FailingDesk>();
            routes.MapGrpcService<NoVolumes>();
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
                new Snapshot { Id = "1a2b3c4d", Subject = request.Subject },
                context.CancellationToken
            );

        public override async Task Run(
            BackupJob request,
            IServerStreamWriter<JobNews> responseStream,
            ServerCallContext context
        )
        {
            await responseStream.WriteAsync(new JobNews { Step = Ending.Step }, context.CancellationToken);
            throw new RpcException(Ending.Error);
        }
    }
}
