using Crux.Backups.Rules;
using Crux.Cli.Files;
using Crux.Cli.Manifests;
using Crux.Cli.Text;
using Crux.Node.Security;
using Crux.Plumbing;
using Crux.Store;
using Crux.Store.Recovery;
using Crux.Store.Wire;
using Google.Protobuf;
using Grpc.Core;

namespace Crux.Cli.Info;

/// <summary>A backup that is to replace group info.</summary>
/// <param name="IsForced">Also if the store still works.</param>
/// <param name="Holds">Whether proctor is on hold afterwards.</param>
internal sealed record InfoReplacement(string Path, bool IsForced, bool Holds);
