using System.Text.Json.Serialization;
using Crux.Operations.Backups;

namespace Crux.Cli.Json;

/// <summary>The JSON answers of the commands in this folder.</summary>
[JsonSerializable(typeof(BackupStatusJson))]
[JsonSerializable(typeof(PasswordJson))]
[JsonSerializable(typeof(SiteRestoreJson))]
[JsonSerializable(typeof(SnapshotsJson))]
[JsonSerializable(typeof(TargetJson))]
[JsonSerializable(typeof(VerifiedJson))]
internal sealed partial class BackupsJson : JsonSerializerContext;
