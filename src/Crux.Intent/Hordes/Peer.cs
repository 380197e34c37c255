using Google.Protobuf;

namespace Crux.Intent.Hordes;

/// <summary>A horde's side of a peering.</summary>
/// <param name="Contacts">The other side; null until the invitation is accepted.</param>
public sealed record Peer(HordeDocument Document, PeerContacts? Contacts, HordeEntry? StoredContacts)
{
    public string Horde => Document.Record.Horde;

    public Peering Peering => Document.Record.Peering;

    public bool IsInThisFlock => Contacts is { Nodes.Count: 0 };

    /// <summary>The group by which the trust rules know it.</summary>
    public string Group => IsInThisFlock ? Contacts!.Horde : HordeNames.Qualify(Horde, Peering.Name);

    public static Peer Of(HordeDocument document, HordeEntry? stored)
    {
        try
        {
            var contacts = PeerContacts.Parser.ParseFrom(stored?.Value ?? ByteString.Empty);
            return new(
                document,
                contacts.Id == document.Record.Peering.Id && PeerContactRules.IsValid(contacts) ? contacts : null,
                stored
            );
        }
        catch (InvalidProtocolBufferException)
        {
            return new(document, null, stored);
        }
    }
}
