using System.Diagnostics.CodeAnalysis;

namespace Crux.Intent.Hordes;

/// <summary>What two peers tell each other about their nodes.</summary>
public static class PeerContactRules
{
    /// <summary>A larger flock names the horde's nodes first. The others can't call the peer or be called by it.</summary>
    public const int MaxNodes = 2_048;

    public static bool IsValid([NotNullWhen(true)] PeerContacts? contacts) =>
        contacts is { Nodes.Count: <= MaxNodes }
        && HordeNames.Holds(contacts.Horde)
        && contacts.Flock.Split('/') is [var bloc, var flock]
        && NameRules.Holds(bloc)
        && NameRules.Holds(flock)
        && contacts.Nodes.All(node => HordeFormat.IsId(node.Id) && NetAddress.TryParse(node.Address, out _));
}
