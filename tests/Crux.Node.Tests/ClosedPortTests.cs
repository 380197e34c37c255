using System.Net.Sockets;
using Crux.Linux;
using Crux.Node.Confab;
using Crux.Protos;
using Microsoft.Extensions.Logging.Abstractions;

namespace Crux.Node.Tests;

public sealed class ClosedPortTests
{
    [Fact]
    public async Task A_leader_that_takes_no_connection_makes_way_and_its_doctor_says_why()
    {
        var cancel = TestContext.Current.CancellationToken;
        await using var flock = new LoopbackFlock();
        var options = flock.Options(1);
        options.Steward.IsolationLimit = TimeSpan.FromSeconds(1);
        var closed = flock.Node(options);
        await closed.StartAsync(cancel);
        await Eventually.True(() => closed.View.Current.Grade == LeaderGrade.Fenced, "the first node to be elected");

        await using var newcomer = new CruxNode(flock.Options(2), NullLoggerFactory.Instance) { Network = new Firewall(closed.Address) };
        await newcomer.StartAsync(cancel);

        await LoopbackFlock.Whole(closed, newcomer);
        Assert.Equal(newcomer.Id, closed.View.Current.Leader);
        var told = await new Operator.OperatorClient(flock.Channel(closed)).ExamineAsync(new(), cancellationToken: cancel);
        Assert.Equal("stepped-down", told.Findings[0].Code);
    }

    private sealed class Firewall(NetAddress closed) : INodeNetwork
    {
        public IConfab Open(AddressPlan plan) => KernelNetwork.Instance.Open(plan);

        public bool HasAddress(NetAddress own) => true;

        public IReadOnlyList<LocalInterface> ListInterfaces() => [];

        public ValueTask<Socket> ConnectAsync(NetAddress own, NetAddress peer, CancellationToken cancellation) =>
            peer == closed ? throw new SocketException((int)SocketError.ConnectionRefused) : KernelNetwork.Instance.ConnectAsync(own, peer, cancellation);
    }
}
