namespace Crux.Picket.Protocol;

/// <summary>The id under which one run of an instance registers itself. The Crux library takes it from <c>CRUX__INSTANCEID</c>.</summary>
internal static class RegistryId
{
    public static string Of(uint user, int run) => $"{user:x8}.{run}";

    /// <summary>The run that a registry entry belongs to. The library appends a dash and the instance name where a process has several entries.</summary>
    public static string RunOf(string entryId) => entryId.Split('-', 2)[0];
}
