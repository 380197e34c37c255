namespace Crux.Contracts.Instances;

/// <summary>The words for what the kernel does to an instance.</summary>
public static class KernelText
{
    /// <summary>For JSON.</summary>
    public static string Code(KernelActionKind kind) =>
        kind switch
        {
            KernelActionKind.OomKill => "oom-kill",
            KernelActionKind.ForkRefused => "fork-refused",
            KernelActionKind.Throttled => "throttled",
            _ => "unknown",
        };

    /// <summary>For a table.</summary>
    public static string Brief(KernelActionKind kind) =>
        kind switch
        {
            KernelActionKind.OomKill => "out-of-memory kill",
            KernelActionKind.ForkRefused => "process limit reached",
            KernelActionKind.Throttled => "CPU throttled",
            _ => "limited by the kernel",
        };

    /// <summary>Follows the name of an instance.</summary>
    public static string Phrase(KernelActionKind kind) =>
        kind switch
        {
            KernelActionKind.OomKill => "had a process killed for lack of memory",
            KernelActionKind.ForkRefused => "was refused a new process or thread",
            KernelActionKind.Throttled => "was throttled at its CPU limit",
            _ => "was limited by the kernel",
        };

    /// <summary>What an operator can do.</summary>
    public static string Advice(KernelActionKind kind) =>
        kind switch
        {
            KernelActionKind.OomKill => "Raise 'memory' in its list, or free memory on the node.",
            KernelActionKind.ForkRefused =>
                "It has all that 'processes' or the launcher's cgroup allows. Look for a leak of threads.",
            KernelActionKind.Throttled => "Raise 'cpu' in its list if it is too slow.",
            _ => "",
        };
}
