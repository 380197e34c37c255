using Crux.Store.Wire;

namespace Crux.Operations.Info;

/// <summary>One change of group info.</summary>
public sealed record WatchedWrite(long Revision, Write Write);
