using Crux.Intent.Snapshots;

namespace Crux.Ingress.Tables;

/// <summary>All that an ingress node reads from group info, at one revision.</summary>
internal sealed record IngressIntent(Catalog Catalog, IngressRecords Records);
