using System.Net.Sockets;
using Crux.Contracts.Instances;
using Crux.Launcher.Launching;
using Crux.Launcher.Protocol;
using Crux.Linux;
using Crux.Picket.Hosting;

namespace Crux.Picket.Volumes;

/// <summary>The node's way to the content of its volumes, which only the launcher may read.</summary>
/// <remarks>Thread-safe.</remarks>
public sealed class VolumeAccess(PicketSystem picket)
{
    /// <summary>The copies of moves that are no volumes yet.</summary>
    public IReadOnlyList<IncomingCopy> Incoming =>
        [.. picket.Last.Incoming.Where(copy => copy.Id < SnapshotAccess.FirstRestoreId)];

    public ReplicaAccess Replicas { get; } = new(picket);

    /// <summary>The folders whose volumes a one-off command has now.</summary>
    public IEnumerable<string> OneOffOwners =>
        picket
            .Last.Instances.Where(view => view.Spec.OneOff && view.State.Phase != InstancePhase.Stopped)
            .SelectMany(view => view.Spec.VolumeOwners)
            .Distinct()
            .Order(StringComparer.Ordinal);

    /// <summary>Whether volumes have uids of their own. If not, all their files belong to the launcher's user.</summary>
    public bool HasOwners => picket.Last.Group != 0;

    /// <summary>Why this node can't run a program on volumes, in sentences; null if it can.</summary>
    /// <param name="program">Its name, which is also that of its Debian package.</param>
    public string? FindObstacle(string program) =>
        LauncherVersion.FindRefusal(picket.Last)
        ?? (Spawner.FindTool(program) is null ? $"It has no {program}. Run 'apt-get install {program}' there." : null);

    /// <summary>Starts a confined program.</summary>
    /// <exception cref="InstanceRefusedException">The launcher refuses, or can't be reached.</exception>
    public async Task<VolumeProcess> StartAsync(VolumeRun run, CancellationToken cancellationToken)
    {
        picket.Link.Demand();
        var call = await picket.Link.OpenAsync(new Request { VolumeRun = run }, cancellationToken);
        try
        {
            await call.ReceiveAsync(cancellationToken);
            return new VolumeProcess(call, new Socket(call.ReceiveDescriptor()));
        }
        catch
        {
            await call.DisposeAsync();
            throw;
        }
    }

    /// <summary>Seals an instance's volumes. Returns false while an instance has them.</summary>
    /// <exception cref="InstanceRefusedException">The launcher fails, or can't be reached.</exception>
    public async Task<bool> TrySealAsync(string owner, ulong id, CancellationToken cancellationToken)
    {
        try
        {
            await ChangeAsync(
                new VolumeChange
                {
                    Kind = VolumeChangeKind.Seal,
                    Owner = owner,
                    Id = id,
                },
                cancellationToken
            );
            return true;
        }
        catch (InstanceRefusedException refusal)
            when (refusal.Message.EndsWith(VolumeChanges.InUse, StringComparison.Ordinal))
        {
            return false;
        }
    }

    /// <summary>Returns when <see cref="Incoming"/> and picket's list of volumes show the change.</summary>
    /// <exception cref="InstanceRefusedException">The launcher refuses, or can't be reached.</exception>
    public async Task ChangeAsync(VolumeChange change, CancellationToken cancellationToken)
    {
        picket.Link.Demand();
        var reply = await picket.Link.AskAsync(new Request { VolumeChange = change }, cancellationToken);
        await picket.Link.WhenAsync(reply.Revision, cancellationToken);
    }
}
