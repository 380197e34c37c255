using Crux.Contracts.Info;

namespace Crux.Store.Manifests;

/// <summary>Applications that no list runs.</summary>
/// <param name="Unchanged">Holds for as long as that is so.</param>
public sealed record UnlistedApps(IReadOnlySet<string> Names, InfoCondition Unchanged);
