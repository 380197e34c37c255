using Crux.Backups;
using Crux.Backups.Repository;
using Crux.Cli.Manifests;
using Crux.Cli.Text;
using Crux.Contracts.Instances;
using Google.Protobuf;
using Grpc.Core;

namespace Crux.Cli.Backups;

/// <summary>A snapshot that was restored, the instance that has its data, and its node.</summary>
internal sealed record RecoveredVolumes(Snapshot Snapshot, string Owner, string Node);
