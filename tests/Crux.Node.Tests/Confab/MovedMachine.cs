using System.Net.Sockets;
using Crux.Linux;
using Crux.Node.Confab;

namespace Crux.Node.Tests.Confab;

/// <summary>The kernel's network, on a machine that has another address as soon as its node is open.</summary>
internal sealed class MovedMachine : INodeNetwork
{
    /// <summary>Whether it has the old one as well.</summary>
    public bool KeepsAddress { get; init; }

    public IReadOnlyList<LocalInterface> Interfaces { get; init; } = [];

    /// <summary>How often it was asked for the old one.</summary>
    public int Looks { get; private set; }

    public IConfab Open(AddressPlan plan) => KernelNetwork.Instance.Open(plan);

    public bool HasAddress(NetAddress own)
    {
        Looks++;
        return KeepsAddress;
    }

    public IReadOnlyList<LocalInterface> ListInterfaces() => Interfaces;

    public ValueTask<Socket> ConnectAsync(NetAddress own, NetAddress peer, CancellationToken cancellation) => KernelNetwork.Instance.ConnectAsync(own, peer, cancellation);
}
