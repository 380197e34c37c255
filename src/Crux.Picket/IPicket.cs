using Crux.Contracts.Instances;
using Crux.Launcher.Disks;
using Crux.Launcher.Protocol;
using Crux.Machines.Registry;

namespace Crux.Picket;

/// <summary>Starts, watches and stops the instances of this node. Instances outlive the daemon.</summary>
/// <remarks>Thread-safe.</remarks>
public interface IPicket
{
    /// <summary>The volumes on this node, as of the last list of <see cref="WatchAsync"/> or later.</summary>
    IReadOnlyList<VolumeStatus> Volumes { get; }

    /// <summary>Whether instances can have private networks here.</summary>
    bool HasPrivateNetworks { get; }

    /// <summary>Those attributes of <see cref="NodeNeeds"/> that this node has.</summary>
    IEnumerable<string> ContainerAttributes { get; }

    /// <summary>
    /// All instances but the one-off ones, now and after each change; a slow reader skips to the newest. The first list comes when the instances of an earlier daemon have been adopted.
    /// After a reboot of the machine none of them runs until <see cref="StartAsync"/> is called again.
    /// </summary>
    IAsyncEnumerable<IReadOnlyList<InstanceStatus>> WatchAsync(CancellationToken cancellationToken);

    /// <summary>Keeps an instance running according to its restart policy. For an id that is known and not stopped it changes nothing.</summary>
    /// <param name="paths">The local copies of the spec's artifact and layers. Their checksums are verified again.</param>
    /// <exception cref="InstanceRefusedException">This node can't run it: no such program, a fixed port in use, a full disk, no launcher.</exception>
    Task StartAsync(InstanceSpec spec, IReadOnlyList<string> paths, CancellationToken cancellationToken);

    /// <summary>Unpacks an image that will start soon.</summary>
    /// <param name="paths">The local copies of the image's configuration and layers.</param>
    /// <exception cref="InstanceRefusedException">The image is malformed, the disk is full, or the launcher can't be reached.</exception>
    Task UnpackAsync(string image, bool isLikeDocker, IReadOnlyList<string> paths, CancellationToken cancellationToken);

    /// <summary>What the node has at the source of a mount. A launcher of the release before finds neither files nor a problem.</summary>
    /// <exception cref="InstanceRefusedException">The launcher can't be reached.</exception>
    Task<MountState> InspectMountAsync(MountSpec mount, CancellationToken cancellationToken);

    /// <summary>Gives a running instance the files of <paramref name="spec"/>. It does nothing while the process is too young for a signal.</summary>
    /// <exception cref="InstanceRefusedException">The launcher refuses, or can't be reached.</exception>
    Task RenderAsync(InstanceSpec spec, CancellationToken cancellationToken);

    /// <summary>Runs a command in an instance. The last item has its exit code.</summary>
    /// <remarks>The command is ended if the caller stops reading, if <paramref name="input"/> fails, or if that ends on a terminal.</remarks>
    /// <param name="start">For a one-off command: starts its instance. The first item follows that, and is empty.</param>
    /// <exception cref="InstanceRefusedException">The instance does not run, or the launcher is too old.</exception>
    IAsyncEnumerable<ExecOutput> ExecAsync(
        ExecCall command,
        IAsyncEnumerable<TerminalInput> input,
        Func<CancellationToken, Task>? start,
        CancellationToken cancellationToken
    );

    /// <summary>Deletes a volume with its content. An unknown one is ignored.</summary>
    /// <exception cref="InstanceRefusedException">An instance uses it.</exception>
    Task RemoveVolumeAsync(string id, CancellationToken cancellationToken);

    /// <summary>Begins to stop an instance; it is then stopping, and later stopped. An unknown id is ignored.</summary>
    /// <exception cref="InstanceRefusedException">The launcher can't be reached; try again.</exception>
    Task StopAsync(string id, CancellationToken cancellationToken);

    /// <summary>Deletes the files that a stopped container keeps for a successor. Any other id is ignored.</summary>
    /// <exception cref="InstanceRefusedException">The launcher can't be reached; try again.</exception>
    Task DiscardFilesAsync(string id, CancellationToken cancellationToken) => Task.CompletedTask;

    /// <summary>Lets an exclusive instance run until an instant of the node's clock. Its processes are dead by then, even if the daemon is not there to see to it.</summary>
    /// <exception cref="InstanceRefusedException">The launcher can't be reached; try again.</exception>
    Task ExtendLeaseAsync(string id, Instant until, CancellationToken cancellationToken);

    /// <summary>Says which calls the instances get, from now on and from their first registration. The newest instance comes first.</summary>
    void Stage(IReadOnlyList<(string Instance, Staging Staging)> stages);

    /// <summary>An instance's standard output and error, in chunks of whole lines. Empty for an unknown id.</summary>
    /// <param name="tailLines">How many of the lines written so far to begin with.</param>
    /// <param name="follow">Whether to go on with new output, across restarts, until the instance is stopped.</param>
    /// <param name="from">Instead of the last lines: the <see cref="OutputChunk.Next"/> of an earlier reading.</param>
    IAsyncEnumerable<OutputChunk> ReadLogAsync(
        string id,
        int tailLines,
        bool follow,
        CancellationToken cancellationToken,
        long sinceUnixMs = 0,
        long? from = null
    );

    /// <summary>Says that the caller has a copy of an instance's output before an offset. The launcher keeps the rest for it, up to 256 MiB.</summary>
    /// <returns>The offset after all its output so far.</returns>
    /// <exception cref="InstanceRefusedException">The launcher can't be reached; try again.</exception>
    Task<long> NoteArchivedAsync(string id, long offset, CancellationToken cancellationToken) => Task.FromResult(0L);

    /// <summary>The size of the disk that holds the instances. It costs one system call.</summary>
    DiskRoom ReadDisk();

    /// <summary>What uses that disk. Every file of the node is counted, which can take minutes.</summary>
    /// <param name="prune">Whether to remove first all that has ended. Volumes stay.</param>
    /// <exception cref="InstanceRefusedException">The launcher can't prune.</exception>
    Task<DiskUse> MeasureDiskAsync(bool prune, CancellationToken cancellationToken);

    /// <summary>What each running instance uses now.</summary>
    IReadOnlyList<ResourceUse> ReadUsage();

    /// <summary>The same for some of them.</summary>
    IReadOnlyList<ResourceUse> ReadUsage(Func<InstanceStatus, bool> isWanted) =>
        [.. ReadUsage().Where(use => isWanted(use.Status))];
}
