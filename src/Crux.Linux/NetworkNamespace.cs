using System.Globalization;
using System.Runtime.ExceptionServices;
using Microsoft.Win32.SafeHandles;

namespace Crux.Linux;

/// <summary>Network namespaces. One lives as long as a process, a socket or a descriptor refers to it.</summary>
public static unsafe class NetworkNamespace
{
    private const int NewNetworkNamespace = 0x4000_0000;
    private const uint GetOwner = 0xB701;
    private const ulong NetAdmin = 1 << 12,
        SysAdmin = 1 << 21;

    /// <summary>Whether this process has the rights to create and configure one.</summary>
    public static bool MayBeCreated()
    {
        const string Limit = "/proc/sys/user/max_net_namespaces",
            Key = "CapEff:";
        var held = File.ReadLines("/proc/self/status").First(line => line.StartsWith(Key, StringComparison.Ordinal))[
            Key.Length..
        ];
        var capabilities = ulong.Parse(held, NumberStyles.HexNumber, CultureInfo.InvariantCulture);
        return (~capabilities & (NetAdmin | SysAdmin)) == 0
            && File.Exists(Limit)
            && File.ReadAllText(Limit).Trim() != "0";
    }

    public static SafeFileHandle Create() =>
        OnNewThread(() =>
        {
            Libc.Demand(Libc.Unshare(NewNetworkNamespace), "create a network namespace");
            return OfThisThread();
        });

    public static SafeFileHandle OfThisThread() => Libc.Open("/proc/thread-self/ns/net", Libc.ReadOnly);

    /// <summary>The user namespace that owns it.</summary>
    public static SafeFileHandle OwnerOf(SafeFileHandle network) =>
        Libc.Own(Libc.Ioctl(network, GetOwner, null), "find a user namespace");

    /// <summary>The number that identifies it while it lives.</summary>
    public static ulong InodeOf(SafeFileHandle network) => Libc.InodeOf(network.ProcPath());

    /// <summary>Moves the calling thread there for good. The thread must be one that ends afterwards.</summary>
    public static void Join(SafeFileHandle network) =>
        Libc.Demand(Libc.SetNamespace(network, NewNetworkNamespace), "enter a network namespace");

    /// <summary>Runs <paramref name="work"/> inside, on a new thread, and waits for it.</summary>
    public static T Enter<T>(SafeFileHandle network, Func<T> work) =>
        OnNewThread(() =>
        {
            Join(network);
            return work();
        });

    /// <inheritdoc cref="Enter{T}"/>
    public static void Enter(SafeFileHandle network, Action work) => Enter(network, () =>
        {
            work();
            return 0;
        });

    /// <summary>Runs <paramref name="work"/> on a thread that ends afterwards, so it may change its namespaces.</summary>
    public static T OnNewThread<T>(Func<T> work)
    {
        T result = default!;
        ExceptionDispatchInfo? failure = null;
        var thread = new Thread(() =>
        {
            try
            {
                result = work();
            }
            catch (Exception problem)
            {
                failure = ExceptionDispatchInfo.Capture(problem);
            }
        });
        thread.Start();
        thread.Join();
        failure?.Throw();
        return result;
    }
}
