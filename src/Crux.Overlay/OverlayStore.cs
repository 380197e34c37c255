using Crux.Contracts.Files;
using Crux.Plumbing;
using Crux.Plumbing.Archives;
using Google.Protobuf;

namespace Crux.Overlay;

/// <summary>A node's unpacked builds of fulcrum, and the file that says which one to run.</summary>
/// <remarks>The daemon writes while it runs, and the supervisor only while no daemon does.</remarks>
public sealed class OverlayStore(string flockDirectory)
{
    private const uint Format = 1;
    private const UnixFileMode Private = DurableFile.OwnerOnly | UnixFileMode.UserExecute;

    /// <summary>It exists only on a node that has seen an update.</summary>
    public string Folder { get; } = Path.GetFullPath(Path.Combine(flockDirectory, "overlay"));

    private string StatePath => Path.Combine(Folder, "state");

    /// <summary>The stored state; an empty one if there is none, or if <paramref name="problem"/> is set.</summary>
    public OverlayState Read(out string? problem)
    {
        problem = null;
        try
        {
            if (!File.Exists(StatePath))
                return new OverlayState();
            var state = OverlayState.Parser.ParseFrom(File.ReadAllBytes(StatePath));
            return
                state.Format == Format
                && new[] { state.Current, state.Previous, state.Trial }.All(order =>
                    order is null || OverlayRules.IsWellFormed(order)
                )
                ? state
                : throw new IOException("It is damaged, or has an unknown format.");
        }
        catch (Exception unreadable) when (unreadable is IOException or UnauthorizedAccessException)
        {
            problem =
                $"{StatePath} can't be read, so this node runs the installed fulcrum until the flock updates it again. {unreadable.Message}";
            return new OverlayState();
        }
    }

    /// <summary>Replaces the state durably.</summary>
    public void Write(OverlayState state)
    {
        Directory.CreateDirectory(Folder, Private);
        DurableFile.Replace(StatePath, new OverlayState(state) { Format = Format }.ToByteArray());
    }

    /// <summary>The executable of a published build.</summary>
    public string ProgramOf(OverlayOrder order) => Path.Combine(FolderOf(order), order.Exec);

    internal bool Has(OverlayOrder order) => Directory.Exists(FolderOf(order));

    // The rename is flushed with the next state, which is in the same directory.
    internal void Unpack(OverlayOrder order, string archive)
    {
        var temporary = Path.Combine(Directory.CreateDirectory(Folder, Private).FullName, Path.GetRandomFileName());
        using (var tar = File.OpenRead(archive))
            ArtifactArchive.Unpack(tar, temporary);
        Directory.Move(temporary, FolderOf(order));
    }

    internal void KeepOnly(IEnumerable<OverlayOrder?> orders)
    {
        var kept = orders.OfType<OverlayOrder>().Where(order => order.Checksum.Length > 0).Select(FolderOf);
        foreach (var unused in (Directory.Exists(Folder) ? Directory.GetDirectories(Folder) : []).Except(kept))
            Directory.Delete(unused, recursive: true);
    }

    private string FolderOf(OverlayOrder order) => Path.Combine(Folder, Checksum.Parse(order.Checksum).Hex);
}
