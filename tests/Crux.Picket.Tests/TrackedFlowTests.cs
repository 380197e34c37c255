using System.Net;
using System.Net.Sockets;
using Crux.Launcher.Networks;
using Crux.Linux;

namespace Crux.Picket.Tests;

public sealed class TrackedFlowTests
{
    [Fact]
    public void A_listed_flow_is_not_taken_for_a_later_one_from_the_same_port_to_another_instance()
    {
        Assert.SkipUnless(NetworkTable.IsPossible, "It needs nft and a network namespace.");
        using var network = NetworkNamespace.Create();
        NetworkNamespace.Enter(network, () =>
        {
            using var links = new Links();
            links.Raise("lo");
            using var kernel = new Netlink(Netlink.Netfilter);
            using var caller = new Socket(AddressFamily.InterNetwork, SocketType.Dgram, ProtocolType.Udp);
            var first = Call("127.0.0.2");
            first.Forget(kernel);
            var second = Call("127.0.0.3");

            first.SetMark(kernel, 1);
            Assert.Empty(TrackedFlow.List(kernel, mark: 1));
            first.Forget(kernel);

            Assert.Equal((first.Source, first.Destination), (second.Source, second.Destination));
            Assert.False(first.IsTracked(kernel));
            Assert.True(second.IsTracked(kernel));
            second.SetMark(kernel, 1);
            Assert.Equal(second.Target, Assert.Single(TrackedFlow.List(kernel, mark: 1)).Target);

            TrackedFlow Call(string instance)
            {
                Nft.Apply(
                    $$"""
                    add table ip test; flush table ip test
                    add chain ip test names { type nat hook output priority -100; }
                    add rule ip test names udp dport 5000 dnat to {{instance}}

                    """
                );
                caller.SendTo([1], IPEndPoint.Parse("127.0.0.9:5000"));
                return Assert.Single(TrackedFlow.List(kernel));
            }
        });
    }
}
