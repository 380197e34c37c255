using Crux.Khan;

namespace Crux.Operations.Ingress;

/// <summary>Refuses a list that would share the address of a member. The others would take it as soon as that machine reboots.</summary>
internal static class SharedAddressCheck
{
    /// <exception cref="Failure">A member has one of the list's addresses.</exception>
    public static async Task DemandFreeAsync(Session session, KhanList list, CancellationToken cancellationToken)
    {
        if (list.Ingress is not { Addresses: [_, ..] addresses })
            return;
        var node = session.Node;
        var reply = await node.Operator.ListMembersAsync(new(), node.WithinElection(cancellationToken));
        foreach (var member in reply.Members)
        {
            if (NetAddress.TryParse(member.Address, out var own) && addresses.Contains($"{own.ToIPAddress()}"))
                throw new Failure(
                    ExitCode.Refused,
                    $"The ingress can't share {own.ToIPAddress()}, which is the address of {member.Name}. Choose a free one."
                );
        }
    }
}
