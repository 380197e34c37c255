using Crux.Contracts.Instances;
using Crux.Linux;

namespace Crux.Launcher.Launching;

/// <summary>Sets the resource limits of a child that has yet to run its program.</summary>
internal static unsafe class ProcessLimits
{
    // By the kernel's number. The empty ones are not offered.
    private static readonly string[] Resources =
    [
        "cpu",
        "fsize",
        "data",
        "stack",
        "core",
        "",
        "nproc",
        "nofile",
        "memlock",
        "as",
        "locks",
        "sigpending",
        "msgqueue",
    ];

    public static bool IsKnown(string resource) => resource.Length > 0 && Resources.Contains(resource);

    /// <param name="onlyRaise">For a container, whose runtime sets the limits last, but has no right to raise a hard one.</param>
    /// <exception cref="InstanceRefusedException">A limit is higher than this process may set.</exception>
    public static void Apply(int pid, IEnumerable<UlimitSpec> limits, bool onlyRaise)
    {
        var values = stackalloc ulong[2];
        foreach (var limit in limits)
        {
            var resource = Array.IndexOf(Resources, limit.Resource);
            Libc.Demand(ProcessSyscalls.ChangeLimit(0, resource, null, values), "read a limit");
            var own = values[1];
            if (onlyRaise && limit.Hard <= own)
                continue;
            (values[0], values[1]) = (onlyRaise ? values[0] : limit.Soft, limit.Hard);
            var result = ProcessSyscalls.ChangeLimit(pid, resource, values, null);
            if (result < 0 && limit.Hard > own)
            {
                throw new InstanceRefusedException(
                    $"'ulimit {limit.Resource}' is above the launcher's own hard limit of {own}, and the launcher may not raise it. Lower it, "
                        + $"or set Limit{limit.Resource.ToUpperInvariant()} in fulcrum-launcher.service"
                        + (limit.Resource == "nofile" ? ", and check 'sysctl fs.nr_open'." : ".")
                );
            }
            Libc.Demand(result, $"set 'ulimit {limit.Resource}'");
        }
    }
}
