using System.Globalization;
using Crux.Contracts.Instances;
using Crux.Launcher.Protocol;
using Crux.Picket.Tests.Lab;
using Crux.System.Tests.Lab;
using Google.Protobuf;
using static Crux.Picket.Tests.Lab.PicketLab;

namespace Crux.Picket.Tests.Replicas;

/// <summary>The launcher in one guest, and its copy of the folder <see cref="Owner"/>.</summary>
/// <param name="relay">A folder on this machine that has its socket.</param>
internal sealed class GuestLauncher(GuestPair pair, int number, string relay)
{
    public const string Owner = "job1.0",
        Folder = "/var/lib/crux-launcher",
        Data = $"{Folder}/volumes/{Owner}/data";

    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(2);

    private ulong _tasks;

    public int Number => number;

    public string Relay => relay;

    public string Address => $"10.77.0.{number}";

    public ReplicaName Name { get; set; } =
        new() { Node = ByteString.CopyFrom((byte)number), Serial = 40 + (ulong)number };

    /// <summary>An instance with the volume "data", which its script finds in <c>$1</c>.</summary>
    public static InstanceSpec Script(string id, string script, bool isReplicated = true) =>
        Specs
            .Exec(id, "/bin/sh", "-c", script, "sh", Data)
            .WithVolume()
            .With(spec =>
            {
                spec.StopWithinMs = 2_000;
                spec.ReplicatedOwners.AddRange(isReplicated ? [Owner] : []);
            });

    public Task<string> RunAsync(string script) => pair.DoAsync("run", $"{number}", script);

    public async Task<Reply> AskAsync(Request request)
    {
        await using var call = await LauncherCall.OpenAsync(relay, request, Cancel);
        while (true)
        {
            var reply = await call.ReceiveAsync(Cancel).WaitAsync(Limit, Cancel);
            if (reply.AnswerCase != Reply.AnswerOneofCase.User)
                return reply;
            await call.TrySendAsync(new() { Proceed = true }, Cancel);
        }
    }

    public async Task<Snapshot> SnapshotAsync() => (await AskAsync(new() { Watch = true })).Snapshot;

    public async Task<ReplicaView?> CallAsync(ReplicaCall call) =>
        (await AskAsync(new() { Replica = new(call) { Owner = Owner } })).Replica;

    /// <summary>Each command must succeed. Returns the view after the last.</summary>
    public async Task<ReplicaView> DoAsync(params ReplicaCommand[] commands)
    {
        ReplicaView? view = null;
        foreach (var command in commands)
        {
            view = await CallAsync(new() { Command = command });
            Assert.True(view is { Problem: "" }, $"{command} on node{number}: {view}");
        }
        return view!;
    }

    /// <summary>Returns the task's problem; empty if it is done.</summary>
    public async Task<string> RunTaskAsync(ContentTask task)
    {
        await CallAsync(
            new()
            {
                Command = ReplicaCommand.SetTask,
                Task = task,
                TaskId = ++_tasks,
            }
        );
        var ended = await UntilAsync($"the end of {task}", view =>
            view.TaskId == _tasks && (view.TaskDone || view.TaskProblem != "")
        );
        return ended.TaskProblem;
    }

    public async Task<ReplicaLinkPeer> LinkAsync(params ReplicaLinkPeer[] peers)
    {
        var call = new ReplicaLinkCall
        {
            Node = Name.Node,
            Port = 23_126,
            Peers = { peers },
        };
        var end = (await AskAsync(new() { ReplicaLink = call })).ReplicaLink;
        return new()
        {
            Node = Name.Node,
            Key = end.Key,
            Endpoint = $"{Address}:{end.Port}",
        };
    }

    public Task StartAsync(InstanceSpec spec) =>
        AskAsync(
            new()
            {
                Start = new()
                {
                    Spec = spec,
                    NodeAddress = Address,
                    SocketFolder = "/run/services",
                },
            }
        );

    public async Task StopAsync(string id)
    {
        await AskAsync(new() { Stop = id });
        await UntilStoppedAsync(id);
    }

    public Task UntilStoppedAsync(string id) =>
        UntilSnapshotAsync($"the stop of {id}", it =>
            it.Instances.Single(view => view.Spec.Id == id).State.Phase == InstancePhase.Stopped
        );

    /// <summary>The last line of an instance's output, as a number; 0 if there is none.</summary>
    public async Task<int> LastNumberAsync(string id)
    {
        var log = (
            await AskAsync(
                new()
                {
                    Log = new()
                    {
                        Id = id,
                        Offset = -1,
                        TailLines = 1,
                    },
                }
            )
        ).Log;
        return int.TryParse(log.Data.ToStringUtf8(), CultureInfo.InvariantCulture, out var last) ? last : 0;
    }

    public Task UntilNumberAsync(string id, int above) =>
        Eventually.HoldsAsync(
            Limit,
            async () => await LastNumberAsync(id) > above ? null : $"{id} has not passed {above}",
            Cancel
        );

    public Task UntilUpAsync() => UntilSnapshotAsync("the launcher", snapshot => snapshot.CanReplicate);

    /// <summary>It goes by snapshots, which must follow DRBD without a call.</summary>
    public async Task<ReplicaView> UntilAsync(string what, Func<ReplicaView, bool> holds) =>
        (await UntilSnapshotAsync(what, snapshot => snapshot.Replicas.Any(holds))).Replicas.Single();

    private async Task<Snapshot> UntilSnapshotAsync(string what, Func<Snapshot, bool> holds)
    {
        Snapshot? last = null;
        await Eventually.HoldsAsync(Limit, LookAsync, Cancel);
        return last!;

        async Task<string?> LookAsync()
        {
            using var patience = CancellationTokenSource.CreateLinkedTokenSource(Cancel);
            patience.CancelAfter(Limit / 4);
            try
            {
                await using var call = await LauncherCall.OpenAsync(relay, new() { Watch = true }, patience.Token);
                while (!holds(last = (await call.ReceiveAsync(patience.Token)).Snapshot)) { }
                return null;
            }
            catch (Exception problem) when (problem is InstanceRefusedException or OperationCanceledException)
            {
                return $"node{number} waits for {what}: {problem.Message} {last}";
            }
        }
    }
}
