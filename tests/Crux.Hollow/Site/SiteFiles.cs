namespace Crux.Hollow.Site;

/// <summary>The files through which the processes of a site talk to the test that runs them, and to each other.</summary>
internal sealed class SiteFiles(string folder)
{
    public string Folder => folder;

    /// <summary>A line for each hollow node: its id and its private key.</summary>
    public string Keys => Path.Join(folder, "site.keys");

    /// <summary>For each hollow node: 0 if it is switched off, and else its incarnation. The test writes it.</summary>
    public SharedFile<byte[]> Power { get; } = new(Path.Join(folder, "site.power"));

    /// <summary>The elected leader writes it.</summary>
    public SharedFile<RealFlock> Flock { get; } = new(Path.Join(folder, "site.flock"));

    /// <summary>How many times the present proctor has planned a service.</summary>
    public SharedFile<long[]> Plans { get; } = new(Path.Join(folder, "site.plans"));

    /// <summary>The longest time for which a garbage collection has stopped the present leader, in milliseconds.</summary>
    public SharedFile<long[]> Pause { get; } = new(Path.Join(folder, "site.pause"));

    /// <summary>Where each process keeps its hollow nodes' state directories.</summary>
    public string States => Path.Join(folder, "hollow");

    public SharedFile<Tally> TallyOf(int process) => new(Path.Join(folder, $"site.tally{process}"));
}
