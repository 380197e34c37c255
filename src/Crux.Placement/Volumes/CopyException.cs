using Crux.Plumbing;

namespace Crux.Placement.Volumes;

/// <summary>A program of a move has failed. The message is in whole sentences.</summary>
internal sealed class CopyException(string message, bool willRecur) : Exception(message)
{
    public bool WillRecur => willRecur;

    public static CopyException ForStall(ProgressWatch watch) =>
        new(
            $"Copying made no progress for {watch.Limit.TotalSeconds:0} s. Check the disks of both nodes.",
            willRecur: false
        );
}
