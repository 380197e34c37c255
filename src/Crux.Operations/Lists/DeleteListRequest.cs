using Crux.Operations.Services;

namespace Crux.Operations.Lists;

/// <summary>Which list to delete.</summary>
/// <param name="IfRevision">The revision that it must have; null for any.</param>
public sealed record DeleteListRequest(ListOrProject Source, long? IfRevision, WaitChoice Wait);
