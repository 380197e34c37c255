namespace Crux.Monitoring;

/// <summary>Relates instance names to what an operator types.</summary>
internal static class ServiceNames
{
    public static string ApiOf(string name) => TrustParty.ApiOf(name) ?? name;

    /// <param name="wanted">An api or an instance; empty for all.</param>
    public static bool Matches(string wanted, string instance) =>
        wanted.Length == 0 || wanted == instance || wanted == ApiOf(instance);
}
