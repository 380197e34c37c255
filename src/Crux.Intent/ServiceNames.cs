namespace Crux.Intent;

/// <summary>How the names of instances, services and hordes relate.</summary>
public static class ServiceNames
{
    public static string ApiOf(string instance) =>
        InstanceName.TryParse(instance, out var name, out _) ? name.Api : instance;

    /// <param name="horde">Empty for all.</param>
    public static bool IsIn(string horde, string fullName) =>
        horde.Length == 0 || HordeNames.HordeOf(fullName) == horde;
}
