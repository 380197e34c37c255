using Crux.Cli.Text;
using Crux.Store.Wire;
using Grpc.Core;

namespace Crux.Cli.Info;

/// <summary>Which changes of group info to follow.</summary>
/// <param name="AfterRevision">Null for the present one.</param>
internal sealed record InfoWatchStart(string Prefix, long? AfterRevision = null);
