using Crux.Placement;
using Grpc.Core;

namespace Crux.Cli.Placement;

/// <summary>Keeps a build that was reverted from coming back only because it is still the newest that is published.</summary>
internal static class RevertedBuilds
{
    /// <summary>Null if no list of this name is applied.</summary>
    public static async Task<ListState?> FindListAsync(PlacementClient client, string name, CancellationToken cancellationToken)
    {
        try
        {
            return (await client.GetListsAsync(name, cancellationToken)).FirstOrDefault();
        }
        catch (RpcException refused) when (refused.StatusCode == StatusCode.PermissionDenied)
        {
            // Such a key can't apply either, and that refusal names the role that it needs.
            return null;
        }
    }

    /// <summary>The instance that stays in place of <paramref name="newest"/>; null if that was not reverted.</summary>
    /// <param name="list">As it is applied now; null if it is not.</param>
    public static string? FindSubstitute(ListState? list, string newest) => list?.Reverted.Contains(newest) == true
        ? list.Instances.FirstOrDefault(instance => instance != newest && InstanceName.Parse(instance).Api == InstanceName.Parse(newest).Api)
        : null;

    public static string Explain(string reverted, string running) =>
        $"{reverted} was reverted, so {running} stays. "
        + $"Publish a newer build, or try it again with 'crux update {InstanceName.Parse(reverted).Api} --to {reverted}'.";
}
