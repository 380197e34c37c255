using System.Text;
using Crux.Launcher.Networks;
using Crux.Launcher.Protocol;
using Crux.Linux;
using Microsoft.Win32.SafeHandles;

namespace Crux.Launcher.Routing;

/// <summary>Leads the first packets of requests to stopping instances, and of their responses, through a <see cref="ResponseEditor"/>.</summary>
/// <remarks>Not thread-safe. It works in the router, because the kernel lets nobody change packets in a container's namespaces.</remarks>
internal sealed class PoolCloser : IDisposable
{
    private const string Table = "pools",
        Removal = $"table ip {Table}\ndelete table ip {Table}\n";

    private readonly SafeFileHandle _router;
    private readonly PacketQueue _queue;
    private readonly ResponseEditor _editor = new();
    private HashSet<uint> _addresses = [];

    /// <param name="router">This object then owns it.</param>
    /// <exception cref="IOException">The kernel refuses.</exception>
    public PoolCloser(SafeFileHandle router)
    {
        _router = router;
        try
        {
            _queue = NetworkNamespace.Enter(router, () =>
            {
                // That of a killed launcher may remain.
                Nft.Apply($"{Removal}add table ip {Table}; add chain ip {Table} edit\n");
                PacketQueue.AddRule(Table, "edit");
                return new PacketQueue();
            });
        }
        catch
        {
            router.Dispose();
            throw;
        }
    }

    /// <summary>Edits the responses of the instances with these addresses for so long.</summary>
    /// <exception cref="IOException">The kernel refuses. It needs Linux 5.16.</exception>
    public void Run(HashSet<uint> addresses, TimeSpan time)
    {
        if (!addresses.SetEquals(_addresses))
            NetworkNamespace.Enter(_router, () => Nft.Apply(Script(addresses)));
        _addresses = addresses;
        _queue.Pass(_editor.TryEdit, time);
    }

    public void Dispose()
    {
        try
        {
            NetworkNamespace.Enter(_router, () => Nft.Apply(Removal));
            _queue.Pass(_editor.TryEdit, TimeSpan.FromMilliseconds(10));
        }
        catch (IOException)
        {
            // Without the queue, the rules let every packet pass.
        }
        _queue.Dispose();
        _router.Dispose();
    }

    private static string Script(IEnumerable<uint> addresses)
    {
        var instances = string.Join(", ", addresses.Select(Ipv4.Format));
        var requests = string.Join(", ", HttpKeepAlive.RequestStarts.Select(it => Number(Encoding.ASCII.GetBytes(it))));
        return $$"""
            add chain ip {{Table}} find { type filter hook forward priority 10; }
            flush chain ip {{Table}} find
            add rule ip {{Table}} find ip daddr { {{instances}} } meta l4proto tcp @ih,0,32 { {{requests}} } goto edit
            add rule ip {{Table}} find ip saddr { {{instances}} } meta l4proto tcp @ih,0,64 {{Number(
                HttpKeepAlive.ResponseStart
            )}} goto edit

            """;
    }

    private static string Number(ReadOnlySpan<byte> bytes) => $"0x{Convert.ToHexString(bytes)}";
}
