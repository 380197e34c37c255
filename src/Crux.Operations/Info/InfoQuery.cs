using Crux.Cli.Text;
using Crux.Store.Wire;
using Grpc.Core;

namespace Crux.Cli.Info;

/// <summary>A key of group info to read.</summary>
/// <param name="OutPath">A file that gets the value's exact bytes.</param>
internal sealed record InfoQuery(string Key, string? OutPath = null);
