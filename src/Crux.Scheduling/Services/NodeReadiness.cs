using Crux.Intent.Lists;
using Crux.Scheduling.Nodes;

namespace Crux.Scheduling.Services;

/// <summary>Whether a node has said that it can start a version of a service.</summary>
internal static class NodeReadiness
{
    /// <summary>What it has yet to do; null if it is ready.</summary>
    public static string? FindObstacle(ListedService service, NodeRecord node, Signatures signatures)
    {
        var name = node.Inventory.Name;
        if (signatures.CheckService(service) is { } unsigned)
            return $"a valid signature, because {unsigned}";
        if (node.AwaySince is not null)
            return $"{name}, which is away";
        if (FetchResult(service, node) is not "" and var result)
            return $"{name} to fetch its files. {result}".TrimEnd();
        var isPrepared = node.Report.Prepared.GetValueOrDefault(ServiceFacts.PrepareKeyOf(service)) == "";
        return isPrepared ? null
            : service.IsImage ? $"{name} to unpack its image"
            : $"{name} to confirm that it can start it";
    }

    /// <summary>See <see cref="DeanReport.Fetched"/>; null while the node is fetching.</summary>
    public static string? FetchResult(ListedService service, NodeRecord node) =>
        service
            .Checksums.Select(sum => node.Report.Fetched.GetValueOrDefault(sum))
            .FirstOrDefault(result => result != "", "");
}
