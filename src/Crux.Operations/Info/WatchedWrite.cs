using Crux.Store.Wire;
using Grpc.Core;

namespace Crux.Operations.Info;

/// <summary>One change of group info.</summary>
public sealed record WatchedWrite(long Revision, Write Write);
