using Crux.Intent.Lists;

namespace Crux.Intent.Snapshots;

/// <summary>Whose signatures a list depends on. Nodes start no instance from a document of a key that is no operator's any more.</summary>
public static class ListSigners
{
    /// <summary>Why a service with <see cref="IsLacking"/> stays down, as a clause.</summary>
    public const string Lack = "no present operator has signed it, so no node starts it. Apply its list again";

    /// <summary>The keys that have signed the list, or a document of a version that its services may start.</summary>
    public static IEnumerable<Id128> Of(AppliedList list, Catalog catalog)
    {
        var versions = list.Services.Select(service => catalog.Services[service.Name]);
        var documents = versions.SelectMany(it => StartedBy(it).Append(it.Requested)).SelectMany(it => it.Sources.All);
        return documents
            .Prepend(list.Document)
            .Distinct()
            .Select(document => document?.Signed?.Signer)
            .OfType<Id128>()
            .Distinct();
    }

    /// <summary>Whether nodes would refuse a new instance of a service.</summary>
    public static bool IsLacking(string service, Catalog catalog) =>
        catalog.Services.GetValueOrDefault(service) is { } versions
        && StartedBy(versions).Any(version => catalog.Signatures.CheckService(version) is not null);

    // Until a rollout has reached an index, the way back replaces its instance.
    private static IEnumerable<ListedService> StartedBy(ServiceVersions service) =>
        service.Runnable.Take(service.Record is { IsGuarded: true } ? 2 : 1);
}
