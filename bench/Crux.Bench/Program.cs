using System.Globalization;
using System.Runtime.InteropServices;
using Crux.Bench;
using Crux.Bench.Compose;
using Crux.Bench.Datacenter;
using Crux.Bench.Etcd;
using Crux.Bench.Files;
using Crux.Bench.Ingress;
using Crux.Bench.Placement;
using Crux.Bench.Stampede;
using Crux.Bench.Stores;
using Crux.System.Load;
using Crux.System.Tests.Lab;

if (args is [RegistryWatchers.Verb, var count])
    return await RegistryWatchers.RunAsync(int.Parse(count, CultureInfo.InvariantCulture));
if (args is [PeerRegistry.Verb, .. var words])
    return await PeerRegistry.RunAsync(words);
if (args is [StampedeLeader.Verb, var isBusy])
    return await StampedeLeader.RunAsync(bool.Parse(isBusy));
if (args is [ManifestWatchers.Verb, var socket])
    return await ManifestWatchers.FollowAsync(socket);
Bench[] benches =
[
    Crux.Bench.Monitoring.DashboardBench.Bench,
    ColdStart.Bench,
    Crux.Bench.Monitoring.AlertsBench.Bench,
    LeaderLoss.Bench,
    LeaderStorm.Bench,
    Switches.Bench,
    Restart.Bench,
    Lookup.Bench,
    RuleCost.Bench,
    RegistryScale.Bench,
    StampedeRun.Bench,
    Revocation.Bench,
    RevokedStreams.Bench,
    KeyRotations.Bench,
    TlsPrice.Bench,
    Hostile.Bench,
    Flood.Bench,
    Channel.Bench,
    Anchors.Bench,
    Serf.Bench,
    Starved.Bench,
    EtcdContest.Bench,
    NomadContest.Bench,
    PlacementContest.Bench,
    ChangeCost.Bench,
    UpdateContest.Bench,
    UpdateContest.Latency,
    HealingContest.Bench,
    NetworkContest.Bench,
    IngressContest.Bench,
    RoutesContest.Bench,
    Crux.Bench.Load.LoadBench.Bench,
    Crux.Bench.Addresses.AddressContest.Bench,
    Crux.Bench.Failover.FailoverContest.Bench, Crux.Bench.Failover.RandomFaults.Bench, Crux.Bench.Failover.BusyMachines.Bench,
    ComposeContest.Bench,
    ApplicationContest.Bench,
    ProgramsContest.Bench,
    HordesBench.Bench,
    Crux.Bench.Volumes.VolumesBench.Bench,
    StoreContest.Bench, StoreContest.PutsOnly,
    PasticheBench.Bench, SwarmContest.Bench, S3Contest.Bench, ManyObjects.Bench,
    BegatContest.Bench,
    DatacenterBench.Bench, DatacenterBench.WithOutages, DatacenterBench.WithEtcd, KubernetesBench.Bench, CommandsBench.Bench,
];
// The README's figures.
Bench[] headline = [NomadContest.Bench, UpdateContest.Latency, StoreContest.PutsOnly, S3Contest.Bench];
string[] names = [.. args.SelectMany(name => name == "headline" ? headline.Select(bench => bench.Name) : [name])];
// A run of all benches gets the rows of 'changes' with those of 'placement'.
var chosen = benches.Where(bench => names.Length == 0 ? bench != ChangeCost.Bench : names.Contains(bench.Name)).ToArray();
if (chosen.Length == 0 || names.Any(name => benches.All(bench => bench.Name != name)))
{
    Console.Error.WriteLine($"Usage: bench/run [NAME...]\nBenches: headline, {string.Join(", ", benches.Select(bench => bench.Name))}");
    return 2;
}
using var stopping = new CancellationTokenSource();
using var interrupt = PosixSignalRegistration.Create(PosixSignal.SIGINT, Stop);
using var termination = PosixSignalRegistration.Create(PosixSignal.SIGTERM, Stop);
// By the assembly beside it, for a copy may lie anywhere.
var built = File.Exists($"{Programs.Fulcrum}.dll") ? "fulcrum on the machine's runtime" : "the packaged fulcrum";
var machine = Machine.Describe($"{built}; TLS by {ClientHello.GroupOf(await ClientHello.CaptureAsync())}");
Console.WriteLine($"Ran on: {machine}");
var held = true;
try
{
    foreach (var bench in chosen)
    {
        Console.WriteLine($"\n{bench.Name}: {bench.Story}");
        var rows = await bench.RunAsync(stopping.Token);
        foreach (var row in rows)
            Console.WriteLine($"  {(row.Held ? ' ' : '!')} {row.What}: {row.Result}{(row.Goal.Length > 0 ? $" (promised {row.Goal})" : "")}");
        if (bench.NotKept is { } reason)
            Console.WriteLine($"  {reason}");
        else
            Results.Write(bench.Name, bench.Story, machine, rows);
        held &= rows.All(row => row.Held);
    }
}
catch (OperationCanceledException) when (stopping.IsCancellationRequested)
{
    Console.Error.WriteLine("Given up: nothing is kept of the bench that was under way.");
    return 1;
}
Console.WriteLine(held ? "\nEvery promise held." : "\nNot every promise held.");
return held ? 0 : 1;

void Stop(PosixSignalContext context)
{
    context.Cancel = true;
    stopping.Cancel();
}
