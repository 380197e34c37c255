using Crux.Intent.Lists;
using Crux.Operations.Services;
using Google.Protobuf;

namespace Crux.Operations.Lists;

/// <summary>Which list to delete.</summary>
/// <param name="IfRevision">The revision that it must have; null for any.</param>
public sealed record DeleteListRequest(ListOrProject Source, long? IfRevision, WaitChoice Wait);
