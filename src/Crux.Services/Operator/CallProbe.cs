using Crux.Protos;
using Google.Protobuf;
using Grpc.Core;

namespace Crux.Services.Operator;

/// <summary>Tests what a call to a member needs: a new TLS connection, then full-size packets in both directions.</summary>
/// <param name="open">Opens a connection for the test alone. On a shared one, a lost packet would block the node's other calls.</param>
public sealed class CallProbe(Func<Member, (CallInvoker Invoker, IDisposable Connection)> open)
{
    /// <summary>Several packets, even with jumbo frames.</summary>
    public const int PaddingBytes = 32 << 10;

    /// <summary>How many members besides the leader a doctor without an address tests.</summary>
    private const int SampleSize = 2;

    /// <summary>The time for both calls together. <c>crux</c> waits five seconds by default.</summary>
    public TimeSpan Limit { get; init; } = TimeSpan.FromSeconds(3);

    /// <summary>The fault of the path to a member; null if calls pass.</summary>
    public async Task<Finding?> TestAsync(Member member, CancellationToken cancellationToken)
    {
        var (invoker, connection) = open(member);
        using (connection)
        {
            var (client, call) = (
                new PathTest.PathTestClient(invoker),
                new CallOptions(deadline: DateTime.UtcNow + Limit, cancellationToken: cancellationToken)
            );
            if (await EchoAsync(client, 0, call) is { } status)
            {
                return new(
                    "no-calls",
                    true,
                    $"{member.Name} at {member.Address} is an alive member, but a call to it fails ({status}).",
                    $"A proxy or firewall on the path may block TLS, or that machine is overloaded. {CheckMtu(member)}"
                );
            }
            return await EchoAsync(client, PaddingBytes, call) != StatusCode.DeadlineExceeded
                ? null
                : new(
                    "large-packets",
                    true,
                    $"Small calls to {member.Name} at {member.Address} pass, but one of {PaddingBytes >> 10} KiB does not: the path drops large packets.",
                    CheckMtu(member)
                );
        }
    }

    /// <summary>Tests the leader and the next members in the view. Only lost large packets are reported, because a member may just have stopped.</summary>
    public async Task<IEnumerable<Finding?>> TestSomeAsync(GroupSnapshot view, CancellationToken cancellationToken)
    {
        var alive = view.Members.Where(member => member.Status == MemberStatus.Alive).ToList();
        var self = alive.FindIndex(member => member.Id == view.Self);
        var others = alive.Skip(self + 1).Concat(alive.Take(self)).ToList();
        var sample = others
            .Where(member => member.Id == view.Leader)
            .Concat(others.Where(member => member.Id != view.Leader).Take(SampleSize));
        return (await Task.WhenAll(sample.Select(member => TestAsync(member, cancellationToken)))).Where(finding =>
            finding?.Code == "large-packets"
        );
    }

    private static string CheckMtu(Member member) =>
        $"If 'ping -s 9000 {member.Address.ToIPAddress()}' gets no answer and a plain ping does, give the machines, switches and tunnels on the path one MTU.";

    private static async Task<StatusCode?> EchoAsync(PathTest.PathTestClient client, int bytes, CallOptions call)
    {
        try
        {
            await client.EchoAsync(
                new PathPadding { Padding = UnsafeByteOperations.UnsafeWrap(new byte[bytes]) },
                call
            );
            return null;
        }
        catch (RpcException failure)
        {
            return failure.StatusCode;
        }
    }
}
