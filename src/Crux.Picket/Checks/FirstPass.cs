using Crux.Contracts.Instances;
using Crux.Launcher.Protocol;

namespace Crux.Picket.Checks;

/// <summary>Decides when the check of a container that listens on no port has passed for the first time. It does no IO.</summary>
/// <remarks>
/// The images of PostgreSQL, MySQL and MongoDB fill an empty volume with a temporary server that no other container can reach.
/// Their usual checks pass against it. Docker checks once a period, and so mostly misses it, but Crux checks much more often at a start.
/// </remarks>
internal sealed class FirstPass(TimeSpan span)
{
    /// <summary>Docker's default period.</summary>
    private static readonly TimeSpan MaxSpan = TimeSpan.FromSeconds(30);

    private const string Listening = "0A",
        IPv6Loopback = "00000000000000000000000001000000";

    private long? _passingSinceMs;

    /// <summary>Null if any pass counts.</summary>
    public static FirstPass? Of(InstanceSpec spec)
    {
        if (spec is not { Container.LikeDocker: true, PrivateNetwork: true, Check.Kind: CheckKind.Exec })
            return null;
        if (!spec.WrittenVolumes.Any() && !spec.WrittenPaths().Any())
            return null;
        var period = CheckTimes.Period(spec.Check);
        return new(period < MaxSpan ? period : MaxSpan);
    }

    /// <summary>A pass counts once the check has not failed for a whole period.</summary>
    public CheckResult Weigh(CheckResult result, long nowMs)
    {
        _passingSinceMs = result.HasPassed ? _passingSinceMs ?? nowMs : null;
        var isEarly = nowMs - _passingSinceMs < span.TotalMilliseconds;
        return isEarly
            ? result with
            {
                HasPassed = false,
                Reason = "its check passes, but it listens on no port yet",
            }
            : result;
    }

    /// <summary>Whether a line of <c>/proc/net/tcp</c> or <c>tcp6</c> is a listener that other containers can reach.</summary>
    public static bool IsOpenListener(string line)
    {
        if (line.Split(' ', StringSplitOptions.RemoveEmptyEntries) is not [_, var local, _, Listening, ..])
            return false;
        // The kernel prints each four bytes in reverse, so 127.0.0.11 is 0B00007F.
        var address = local.Split(':')[0];
        return address != IPv6Loopback && !address.EndsWith("7F", StringComparison.Ordinal);
    }
}
