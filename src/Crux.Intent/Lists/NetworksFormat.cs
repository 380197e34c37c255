using Crux.Khan.Model;

namespace Crux.Intent.Lists;

/// <summary>How the networks of a list are signed: once for the list, so that no service's document repeats the names of the others.</summary>
public static class NetworksFormat
{
    /// <summary>The kind of the signed <see cref="NetworksBody"/>.</summary>
    public const string Kind = "networks";

    private const uint Version = 1;

    internal static NetworksBody BodyOf(ListBody list, ListNetworks networks) =>
        new()
        {
            Version = Version,
            List = HordeNames.Qualify(list.Horde, list.Name),
            Members =
            {
                networks.Members.Select(member => new ListedMember
                {
                    Service = member.Service,
                    Network = member.Network,
                    Names = { member.Names },
                }),
            },
        };

    /// <summary>Null if the document is no such body, or has a format that this release doesn't know.</summary>
    internal static SignedNetworks? Read(Document document)
    {
        if (document.Parse(NetworksBody.Parser) is not { Version: Version } body)
            return null;
        var members = body.Members.Select(member => new NetworkMember(member.Service, member.Network, member.Names));
        return new(body.List, new ListNetworks([.. members]));
    }
}
