using System.Security.Cryptography;
using Crux.Contracts.Info;
using Crux.Intent.Hordes;
using Crux.Machines.Flock.Authority;
using Crux.Node.Systems;
using Crux.Placement.Commands;
using Crux.Plumbing;
using Crux.Store;
using Google.Protobuf;
using Grpc.Core;

namespace Crux.Hordes.Peers;

/// <summary>Both sides of an invitation.</summary>
internal sealed class Invitations(NodeContext node, IGroupInfo info, HordeMirror mirror)
{
    private const int MaxNodes = 16;
    private const string Expired = "The invitation has expired. Ask for a new one.",
        Used = "The invitation was already used, and works only once. Ask for a new one.";

    private long NowUnixMs => node.Clock.Time.GetUtcNow().ToUnixTimeMilliseconds();

    /// <summary>The invitation for a new peering, without its key.</summary>
    public async Task<Invitation> DescribeAsync(HordeRecord record, CancellationToken cancellationToken)
    {
        var inviter = OwnContacts.Describe(node, mirror.Book, record, withNodes: false);
        inviter.Nodes.AddRange(OwnContacts.Describe(node, mirror.Book, record, withNodes: true).Nodes.Take(MaxNodes));
        return new()
        {
            Inviter = inviter,
            ExpiresUnixMs = record.Peering.ExpiresUnixMs,
            FlockUuid = await ReadUuidAsync(cancellationToken),
        };
    }

    /// <summary>Uses the invitation up, and returns the inviter's contacts.</summary>
    public async Task<PeerContacts> AcceptAsync(
        HordeRecord record,
        Invitation invitation,
        CancellationToken cancellationToken
    )
    {
        using var key = ECDsa.Create();
        if (
            !PeerContactRules.IsValid(invitation.Inviter)
            || !TryImport(key, invitation.Key)
            || OperatorRoster.KeyOf(key.ExportSubjectPublicKeyInfo()).ToString() != record.Peering.Id
        )
            throw CallFault.Refused("The invitation is damaged. Copy it again.");
        if (NowUnixMs >= invitation.ExpiresUnixMs)
            throw CallFault.Refused(Expired);
        var isLocal = invitation.FlockUuid == await ReadUuidAsync(cancellationToken);
        var greeting = new PeerGreeting
        {
            Horde = invitation.Inviter.Horde,
            Sender = await DescribeSelfAsync(record, withNodes: !isLocal, cancellationToken),
        };
        if (isLocal)
            return greeting.Horde != record.Horde
                ? await RedeemAsync(greeting, cancellationToken)
                : throw CallFault.Refused("This horde made the invitation. Accept it in the other one.");
        using var certificate = PinnedCertificate.Create(key, "crux invitation");
        try
        {
            var contacts = await PeerCalls.AskAsync(
                certificate,
                invitation.Inviter.Nodes,
                (client, options) => client.RedeemAsync(greeting, options),
                cancellationToken
            );
            return PeerContactRules.IsValid(contacts) && contacts.Id == record.Peering.Id && contacts.Nodes.Count > 0
                ? contacts
                : throw CallFault.Refused("The peer's answer is malformed.");
        }
        catch (RpcException problem) when (problem.StatusCode == StatusCode.Unavailable)
        {
            throw CallFault.Refused(
                $"{problem.Status.Detail} Check the firewall between the flocks, and that the invitation was not replaced."
            );
        }
    }

    /// <summary>The inviter's side. The caller has proved that it has the key with the id in <paramref name="greeting"/>.</summary>
    public async Task<PeerContacts> RedeemAsync(PeerGreeting greeting, CancellationToken cancellationToken)
    {
        var hordes = await mirror.SyncAsync(cancellationToken);
        var peer = hordes
            .Book.Peers[greeting.Horde]
            .FirstOrDefault(it =>
                it.Peering.Id == greeting.Sender.Id && !it.Peering.Removed && hordes.Accepts(it.Document)
            ) ?? throw Denied("The invitation was withdrawn. Ask for a new one.");
        if (peer.Contacts is not null || NowUnixMs >= peer.Peering.ExpiresUnixMs)
            throw Denied(peer.Contacts is null ? Expired : Used);
        var (audit, key) = (new HordeAuditStore(node, info), HordeKeys.ContactsOf(peer.Document.Record));
        var action = audit.ActionOf(
            peer.Horde,
            peer.Document.Signer,
            $"peer {peer.Peering.Name}: accepted by the horde {greeting.Sender.Horde} of {greeting.Sender.Flock}"
        );
        var entry = await audit.PrepareAsync(action, AuditTrail.Settings, cancellationToken);
        InfoCondition[] unchanged =
        [
            new(key, peer.StoredContacts?.Revision ?? 0),
            new(peer.Document.Entry.Key, peer.Document.Entry.Revision),
            .. entry.Conditions,
        ];
        return (
            await info.CommitAsync(
                new(unchanged, [new(key, greeting.Sender.ToByteArray()), new(HordeKeys.Lock, []), .. entry.Writes]),
                cancellationToken
            )
        ).Succeeded
            ? await DescribeSelfAsync(
                peer.Document.Record,
                withNodes: greeting.Sender.Nodes.Count > 0,
                cancellationToken
            )
            : throw Denied("The inviting horde was changed at the same time. Try again.");
    }

    private static RpcException Denied(string message) => new(new(StatusCode.PermissionDenied, message));

    private static bool TryImport(ECDsa key, ByteString pkcs8)
    {
        try
        {
            key.ImportPkcs8PrivateKey(pkcs8.Span, out _);
            return true;
        }
        catch (Exception problem) when (problem is CryptographicException or PlatformNotSupportedException)
        {
            return false;
        }
    }

    private async Task<PeerContacts> DescribeSelfAsync(
        HordeRecord record,
        bool withNodes,
        CancellationToken cancellationToken
    )
    {
        if (withNodes && node.View.Current.IsPartial)
            await node.Orders.MeetEverybodyAsync(cancellationToken);
        return OwnContacts.Describe(node, mirror.Book, record, withNodes);
    }

    private async Task<ByteString> ReadUuidAsync(CancellationToken cancellationToken) =>
        ByteString.CopyFromUtf8((await node.Orders.LookAsync(cancellationToken)).Sealing.Uuid.ToString());
}
