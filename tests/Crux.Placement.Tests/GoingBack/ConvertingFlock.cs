using Crux.Contracts.Instances;
using Crux.Intent;
using Crux.Intent.Snapshots;
using Crux.Placement.Tests.Simulation;
using Crux.Scheduling;
using Crux.Scheduling.Proctor;

namespace Crux.Placement.Tests.GoingBack;

/// <summary>The container web1 with storage. A test fails as soon as image 1 starts on what a later image has written.</summary>
internal sealed class ConvertingFlock
{
    private readonly HashSet<int> _converted = [];
    private readonly string _storage;
    private readonly string _head;
    private readonly string _others;

    public ConvertingFlock(string storage = "volume data at \"/data\"", string head = "", string others = "")
    {
        _storage = storage;
        _head = head;
        _others = others;
        foreach (var node in Flock.Nodes)
        {
            node.FindStorageChange = (spec, status) => Writes(status) ? Convert(spec.Index) : StorageChange.None;
            node.Starting += spec =>
                Assert.False(
                    spec.Artifact == ImageOf(1) && _converted.Contains(spec.Index),
                    "It opened converted files."
                );
        }
        Deploy(1, "web");
        Flock.RunUntil("done");
    }

    public SimulatedFlock Flock { get; } = SimulatedContainers.NewFlock(3);

    /// <summary>Whether a watched instance writes in this step.</summary>
    public Func<InstanceStatus, bool> Writes { get; set; } = _ => true;

    public ServiceVersions Versions => Flock.Proctor.Catalog.Services["web1"];

    /// <summary>The image of each instance, such as "112".</summary>
    public string Images =>
        string.Concat(
            Flock
                .Nodes.SelectMany(node => node.Specs)
                .Where(spec => spec.Instance == "web1_0")
                .Select(spec => spec.Artifact[^1])
                .Order()
        );

    public Trouble? Halt =>
        StateView
            .Of(Flock.Proctor.Snapshot, new() { IncludeTroubles = true })
            .Troubles.FirstOrDefault(it => it.Kind == "update-halted");

    /// <param name="program">How it behaves; see <see cref="SimulatedNode"/>.</param>
    public ListBody Body(int image, string program)
    {
        var body = SimulatedContainers.Body(
            $"run web1 {_head} {{\n image \"db\"\n exec \"/{program}\"\n {_storage}\n}}\n{_others}"
        );
        body.Artifacts.Single(it => it.Instance == "web1_0").Checksum = ImageOf(image);
        return body;
    }

    public void Deploy(int image, string program)
    {
        var change = SimulatedFlock.ChangeOf(Flock.Proctor.Intent, Body(image, program));
        Flock.Commit(change.ToTransaction(allowsStop: false, default).Writes);
    }

    /// <summary>As after the restore of a snapshot.</summary>
    public void RestoreFiles()
    {
        Writes = _ => false;
        _converted.Clear();
    }

    private static string ImageOf(int number) => $"sha256:{number:x64}";

    private StorageChange Convert(int index)
    {
        _converted.Add(index);
        return StorageChange.Made;
    }
}
