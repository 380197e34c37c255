using Crux.Machines.Trust;

namespace Crux.Operations.Trust;

/// <summary>Keys that were taken back.</summary>
public sealed record KeyBanJson(string NodeId, string Service, string To, uint SinceRevision, bool ForGood)
{
    public static KeyBanJson Of(KeyBan ban) => new(ban.Node.ToString(), ban.Service, ban.To, ban.Since, ban.IsForGood);
}
