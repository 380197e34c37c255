using Crux.Cli.Files;
using Crux.Cli.Text;
using Crux.Store;
using Crux.Store.Wire;
using Google.Protobuf;

namespace Crux.Cli.Info;

/// <summary>The nodes that become keepers, and the keepers that leave.</summary>
/// <param name="IsAuto">Whether Crux chooses them instead.</param>
internal sealed record KeeperSelection(string[] Added, string[] Removed, bool IsAuto);
