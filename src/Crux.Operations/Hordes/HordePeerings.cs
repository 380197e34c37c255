using System.Security.Cryptography;
using Crux.Intent.Hordes;
using Crux.Machines.Flock.Authority;
using Crux.Operations.Files;
using Google.Protobuf;

namespace Crux.Operations.Hordes;

/// <summary>Connects hordes, so that they can call each other's services.</summary>
public static class HordePeerings
{
    private static readonly TimeSpan LongestValidity = TimeSpan.FromDays(7);

    public static async Task<Outcome<HordeChangeJson>> InviteAsync(
        Session session,
        NewInvitation request,
        CancellationToken cancellationToken
    )
    {
        var client = await HordeClient.OpenAsync(session, cancellationToken);
        var terms = request.Terms;
        if (
            !SpanText.TryParse(request.Validity, out var validity, out var problem)
            || validity <= TimeSpan.Zero
            || validity > LongestValidity
        )
            throw new Failure(ExitCode.Usage, problem ?? "An invitation holds for up to 7d.");
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var record = NewRecord(client, terms, OperatorRoster.KeyOf(key.ExportSubjectPublicKeyInfo()).ToString());
        var path = Path.GetFullPath(request.Path ?? $"{record.Peering.Name}.invitation");
        if (Path.Exists(path))
            throw new Failure(
                ExitCode.Refused,
                $"{path} exists, and is not overwritten. Remove it, or name another file with --out."
            );
        record.Peering.ExpiresUnixMs = (DateTimeOffset.UtcNow + validity).ToUnixTimeMilliseconds();
        var outcome = await client.ChangeAsync(record);
        InvitationFile.Write(path, new(outcome.Invitation) { Key = ByteString.CopyFrom(key.ExportPkcs8PrivateKey()) });
        return client.Answer(
            record.Horde,
            $"Wrote {path}. It works once within {SpanText.Brief(validity)}, for whoever has it. The other side runs 'crux horde peer accept NAME FILE'.",
            outcome,
            path
        );
    }

    public static async Task<Outcome<HordeChangeJson>> AcceptAsync(
        Session session,
        ReceivedInvitation request,
        CancellationToken cancellationToken
    )
    {
        var client = await HordeClient.OpenAsync(session, cancellationToken);
        var (terms, path) = request;

        var invitation = InvitationFile.Parse(
            await TextInput.ReadAsync(session.Caller, path, InvitationFile.MaxBytes, cancellationToken)
        )
            ?? throw new Failure(
                ExitCode.Refused,
                $"{TextInput.NameOf(path)} is not an invitation, or is damaged. Copy the whole file that 'crux horde peer invite' wrote."
            );
        var record = NewRecord(client, terms, invitation.Inviter.Id);
        var done =
            $"The horde '{invitation.Inviter.Horde}' of {invitation.Inviter.Flock} is now the peer '{record.Peering.Name}'. Call what it exports as crux://{record.Peering.Name}/API.";
        return client.Answer(record.Horde, done, await client.ChangeAsync(record, invitation));
    }

    public static async Task<Outcome<HordeChangeJson>> SetAsync(
        Session session,
        PeerTerms terms,
        CancellationToken cancellationToken
    )
    {
        var client = await HordeClient.OpenAsync(session, cancellationToken);
        var record = WithApis(terms, await client.EditAsync(Find(client, terms.Name)));
        return client.Answer(
            record.Horde,
            $"Changed the peer '{record.Peering.Name}'. Exports: {Join(record.Peering.Exports)}. Failover: {Join(record.Peering.Failover)}.",
            await client.ChangeAsync(record)
        );
    }

    public static async Task<Outcome<HordeChangeJson>> RemoveAsync(
        Session session,
        string name,
        CancellationToken cancellationToken
    )
    {
        var client = await HordeClient.OpenAsync(session, cancellationToken);
        var record = Find(client, name).Record.Clone();
        record.Peering.Removed = true;
        return client.Answer(
            record.Horde,
            $"Removed the peer '{record.Peering.Name}'.",
            await client.ChangeAsync(record)
        );
    }

    public static async Task<Outcome<PeerListing>> ListAsync(
        Session session,
        NoRequest _,
        CancellationToken cancellationToken
    )
    {
        var client = await HordeClient.OpenAsync(session, cancellationToken);
        var horde = client.Horde;
        var peers = (await client.Calls.ListPeersAsync(new(), client.Options))
            .Peers.Select(it => new PeersJson.Peer(
                it.Peering.Name,
                it.State,
                it.Flock,
                it.Horde,
                it.Peering.Exports,
                it.Imports,
                it.Peering.Failover
            ))
            .ToList();
        var answer = new PeerListing(horde, new(peers));
        return answer;
    }

    public static string Join(IEnumerable<string> apis) => string.Join(", ", apis.DefaultIfEmpty("none"));

    private static HordeRecord Named(HordeClient client, string name) =>
        new()
        {
            Horde = client.Horde,
            Peering = new() { Name = name },
        };

    private static HordeDocument Find(HordeClient client, string name) =>
        client.Book.Find(Named(client, name)) is { Record.Peering.Removed: false } stored
            ? stored
            : throw new Failure(ExitCode.No, $"There is no peer '{name}'. See 'crux horde peer list'.");

    private static HordeRecord NewRecord(HordeClient client, PeerTerms terms, string id)
    {
        var record = Named(client, terms.Name);
        record.Peering.Id = id;
        return HordeClient.Check(WithApis(terms, record));
    }

    private static HordeRecord WithApis(PeerTerms terms, HordeRecord record)
    {
        foreach (
            var (named, apis) in new[]
            {
                (terms.Exports, record.Peering.Exports),
                (terms.Failover, record.Peering.Failover),
            }
        )
        {
            if (named is null)
                continue;
            apis.Clear();
            apis.AddRange(named);
        }

        return record;
    }
}
