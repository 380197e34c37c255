using Crux.Cli.Text;
using Crux.Store.Wire;
using Grpc.Core;

namespace Crux.Cli.Info;

/// <summary>One change of group info.</summary>
internal sealed record WatchedWrite(long Revision, Write Write);
