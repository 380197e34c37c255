using Crux.Intent;
using Crux.Intent.Lists;
using Crux.Khan;

namespace Crux.Placement.Tests.Simulation;

/// <summary>Lets a simulated flock run containers.</summary>
internal static class SimulatedContainers
{
    /// <summary>Every node can run containers in private networks, and consents to mounts below /srv.</summary>
    public static SimulatedFlock NewFlock(int nodes)
    {
        var flock = new SimulatedFlock(nodes);
        string[] attributes =
        [
            "crun",
            "launcher-0.4",
            "image-settings",
            "container-init",
            "private-networks",
            "consent mount \"/srv\"",
        ];
        foreach (var node in flock.Nodes)
        {
            foreach (var attribute in attributes)
                node.Attributes[attribute] = "";
        }
        return flock;
    }

    /// <summary>A list in which each statement runs an image.</summary>
    public static ListBody Body(string text, string name = "shop")
    {
        var list = KhanList.Read(text);
        Assert.Empty(list.Errors);
        var artifacts = list.Services.Select(service => new ListArtifact
        {
            Instance = $"{service.Name}_0",
            Checksum = $"sha256:{1:x64}",
            Exec = ListFormat.ImageExec,
            Arch = "x64",
        });
        return new()
        {
            Version = ListFormat.Version,
            Name = name,
            Source = text,
            Artifacts = { artifacts },
        };
    }

    /// <summary>Stores such a list, and lets the flock follow it.</summary>
    public static void RunContainers(this SimulatedFlock flock, string text, double seconds = 30, string name = "shop")
    {
        var change = SimulatedFlock.ChangeOf(flock.Proctor.Intent, Body(text, name));
        flock.Commit(change.ToTransaction(allowsStop: false, default).Writes);
        flock.Run(seconds);
    }
}
