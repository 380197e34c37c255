using System.Globalization;
using Crux.Contracts.Instances;
using Crux.Linux;

namespace Crux.Launcher.Containers;

/// <summary>The init of a running container, which passes signals on to the program, reaps orphans, and exits as the program does.</summary>
/// <param name="Children">The program first, even if it has exited; then the orphans.</param>
public sealed record ContainerInit(int Pid, IReadOnlyList<int> Children)
{
    public const string Program = NodeNeeds.InitProgram;

    public const string Missing =
        $"This machine has no {Program}, the init of containers. Run 'apt-get install {Program}', or add 'init off'.";

    // Some distributions install it only for Podman.
    private static readonly string[] OtherPlaces =
    [
        $"/usr/libexec/podman/{Program}",
        $"/usr/libexec/{Program}/{Program}",
    ];

    /// <summary>Whether this kernel lists a process's children, which <see cref="Of"/> needs.</summary>
    public static bool CanBeFound { get; } = File.Exists("/proc/thread-self/children");

    /// <summary>Null if it is not installed.</summary>
    public static string? FindProgram() =>
        (Spawner.FindTool(Program) ?? OtherPlaces.FirstOrDefault(File.Exists)) is { } path ? Libc.RealPath(path) : null;

    /// <summary>The init below the runtime's process; null before it has started the program, and after it has exited.</summary>
    public static ContainerInit? Of(int runtime) =>
        ChildrenOf(runtime)
            .Where(HasPidOne)
            .Select(pid => new ContainerInit(pid, ChildrenOf(pid)))
            .FirstOrDefault(init => init.Children.Count > 0);

    /// <summary>Whether the process has pid 1 in the container that this runtime has started. It need not be an init.</summary>
    public static bool IsFirstProcess(int pid, int runtime) =>
        HasPidOne(pid) && Read($"/proc/{pid}/status").Contains($"\nPPid:\t{runtime}\n", StringComparison.Ordinal);

    /// <summary>The process that this runtime has started, which may have yet to enter the container; null if there is none.</summary>
    public static int? FirstProcessOf(int runtime) =>
        (CanBeFound ? ChildrenOf(runtime) : ProcessStat.Find((_, stat) => stat.Parent == runtime)) is [var first, ..]
            ? first
            : null;

    /// <summary>Whether the container is one process that never gets this signal: the kernel drops what pid 1 neither handles nor blocks.</summary>
    public static bool IsDeafTo(int runtime, int signal)
    {
        if (!CanBeFound || FirstProcessOf(runtime) is not { } first || !HasPidOne(first) || ChildrenOf(first).Count > 0)
            return false;
        var masks = Read($"/proc/{first}/status")
            .Split('\n')
            .Select(line => line.Split('\t'))
            .Where(fields => fields is ["SigBlk:" or "SigCgt:", _])
            .Select(fields => ulong.Parse(fields[1], NumberStyles.HexNumber, CultureInfo.InvariantCulture));
        return masks.All(mask => (mask & (1UL << (signal - 1))) == 0);
    }

    private static bool HasPidOne(int pid) =>
        Read($"/proc/{pid}/status").Split('\n').Any(line => line.Split('\t') is ["NSpid:", _, .., "1"]);

    // The kernel lists them in the order in which they became its children.
    private static List<int> ChildrenOf(int pid) =>
        [
            .. Read($"/proc/{pid}/task/{pid}/children")
                .Split(' ', StringSplitOptions.RemoveEmptyEntries)
                .Select(child => int.Parse(child, CultureInfo.InvariantCulture)),
        ];

    private static string Read(string path)
    {
        try
        {
            return File.ReadAllText(path);
        }
        catch (Exception gone) when (gone is IOException or UnauthorizedAccessException)
        {
            return "";
        }
    }
}
