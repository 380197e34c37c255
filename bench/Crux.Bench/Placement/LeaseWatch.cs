using System.Diagnostics;
using Google.Protobuf;

namespace Crux.Bench.Placement;

/// <summary>Times the lease renewals of one exclusive instance, from the state file in which its launcher notes each of them.</summary>
internal sealed class LeaseWatch(string statePath)
{
    /// <summary>The field <c>lease_boot_ms</c> of <c>InstanceState</c> in launcher.proto.</summary>
    private const int LeaseField = 13;

    private static readonly TimeSpan LookPeriod = TimeSpan.FromMilliseconds(50);

    /// <summary>Watches until <paramref name="work"/> has ended in any way.</summary>
    /// <returns>The longest time without a renewal. The time since the last one counts too, so a lost lease shows.</returns>
    public async Task<TimeSpan> LongestGapDuringAsync(Task work)
    {
        using var timer = new PeriodicTimer(LookPeriod);
        var leaseEnd = ReadLeaseEnd();
        var watch = Stopwatch.StartNew();

        // The first gap began before this call, when the file was last written.
        var renewedAt = File.GetLastWriteTimeUtc(statePath) - DateTime.UtcNow;
        var longest = TimeSpan.Zero;
        while (!work.IsCompleted)
        {
            await timer.WaitForNextTickAsync();
            var now = watch.Elapsed;
            if (now - renewedAt > longest)
                longest = now - renewedAt;
            var seen = ReadLeaseEnd();
            if (seen > leaseEnd)
            {
                leaseEnd = seen;
                renewedAt = now;
            }
        }
        return longest;
    }

    /// <summary>In milliseconds since the boot; 0 if the instance has no lease, or is gone.</summary>
    public long ReadLeaseEnd()
    {
        try
        {
            using var state = new CodedInputStream(File.ReadAllBytes(statePath));
            while (state.ReadTag() is var tag and not 0)
            {
                if (WireFormat.GetTagFieldNumber(tag) == LeaseField)
                    return state.ReadInt64();
                state.SkipLastField();
            }
            return 0;
        }
        catch (Exception gone) when (gone is FileNotFoundException or DirectoryNotFoundException)
        {
            return 0;
        }
    }
}
