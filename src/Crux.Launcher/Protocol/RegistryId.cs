namespace Crux.Launcher.Protocol;

/// <summary>The id under which one run of an instance registers itself. The Crux library takes it from <c>CRUX__INSTANCEID</c>.</summary>
public static class RegistryId
{
    /// <summary>Begins the id of an entry that picket registers for a program without the library.</summary>
    private const string EntryPrefix = "picket:";

    public static string Of(uint user, int run) => $"{user:x8}.{run}";

    public static string EntryOf(InstanceState state) => EntryPrefix + Of(state.User, state.Runs);

    public static bool IsOfPicket(string entryId) => entryId.StartsWith(EntryPrefix, StringComparison.Ordinal);

    /// <summary>Whether an entry belongs to any run of an instance, whoever registered it.</summary>
    public static bool IsOfUser(string entryId, uint user) => entryId.Contains($"{user:x8}.", StringComparison.Ordinal);

    /// <summary>The run that a registry entry belongs to. The library appends a dash and the instance name where a process has several entries.</summary>
    public static string RunOf(string entryId) => entryId.Split('-', 2)[0];
}
