using Crux.Placement;

namespace Crux.Operations.Services;

/// <summary>Keeps a build that was reverted from coming back only because it is still the newest that is published.</summary>
internal static class RevertedBuilds
{
    /// <summary>The instance that stays in place of <paramref name="newest"/>; null if that was not reverted.</summary>
    public static string? FindSubstitute(ListState list, string newest) =>
        list.Reverted.Contains(newest)
            ? list.Instances.FirstOrDefault(instance =>
                instance != newest && InstanceName.Parse(instance).Api == InstanceName.Parse(newest).Api
            )
            : null;

    public static string Explain(string reverted, string running) =>
        $"{reverted} was reverted, so {running} stays. "
        + $"Publish a newer build, or try it again with 'crux update {InstanceName.Parse(reverted).Api} --to {reverted}'.";
}
