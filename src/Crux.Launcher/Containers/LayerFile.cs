using Crux.Contracts.Instances;
using Crux.Launcher.Disks;

namespace Crux.Launcher.Containers;

/// <summary>A temporary file for a layer. It refuses to fill the disk, to which running instances write too.</summary>
internal sealed class LayerFile(string folder)
    : FileStream(
        Path.Join(folder, Path.GetRandomFileName()),
        new FileStreamOptions
        {
            Mode = FileMode.CreateNew,
            Access = FileAccess.ReadWrite,
            Options = FileOptions.DeleteOnClose,
        }
    )
{
    /// <summary>This share of the disk stays free, or <see cref="MaxSpareBytes"/> if that is less.</summary>
    private const int SparePercent = 1;

    private const long MaxSpareBytes = 256L << 20,
        StepBytes = 1L << 20;

    private long _checkedUpTo;

    // In a derived class, the overload for spans calls this one.
    public override void Write(byte[] buffer, int offset, int count)
    {
        if (Position + count > _checkedUpTo)
        {
            DemandRoom(count + StepBytes);
            _checkedUpTo = Position + count + StepBytes;
        }
        base.Write(buffer, offset, count);
    }

    /// <exception cref="InstanceRefusedException">So many more bytes would leave too little free.</exception>
    public void DemandRoom(long bytes)
    {
        var disk = DiskRoom.Of(folder);
        if (
            disk.TotalBytes > 0
            && disk.FreeBytes - bytes < Math.Min(MaxSpareBytes, disk.TotalBytes / 100 * SparePercent)
        )
            throw new InstanceRefusedException(
                "The launcher's disk is too full to unpack the image. See 'crux node disk'."
            );
    }
}
