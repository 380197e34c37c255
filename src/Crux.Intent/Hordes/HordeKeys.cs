namespace Crux.Intent.Hordes;

/// <summary>The keys of hordes in group info.</summary>
public static class HordeKeys
{
    /// <summary>In place of a horde's name in a grant.</summary>
    public const string AllHordes = "*";

    public const string Prefix = IntentKeys.Prefix + "hordes/v1/";

    /// <summary>Written with every change, so that each is checked against all before it.</summary>
    public const string Lock = Prefix + "lock";

    public const string Contacts = Prefix + "contacts/";

    /// <summary>Where a record is stored.</summary>
    public static string Of(HordeRecord record) =>
        Prefix
        + record switch
        {
            { Node: { } node } => $"nodes/{node.NodeId}",
            { Grant: { } grant } => $"operators/{record.Horde}/{grant.Name}",
            { Peering: { } peering } => $"peers/{record.Horde}/{peering.Name}",
            _ => $"settings/{record.Horde}",
        };

    public static string ContactsOf(HordeRecord peering) => $"{Contacts}{peering.Horde}/{peering.Peering.Name}";
}
