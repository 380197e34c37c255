using System.Text.Json.Serialization;
using Crux.Operations.Backups;
using Crux.Operations.Info;
using Crux.Operations.Manifests;

namespace Crux.Cli.Json;

/// <summary>The JSON of <c>crux info</c>, and of manifests and secrets.</summary>
[JsonSerializable(typeof(InfoEntryJson))]
[JsonSerializable(typeof(InfoChangeJson))]
[JsonSerializable(typeof(InfoListJson))]
[JsonSerializable(typeof(InfoOutcomeJson))]
[JsonSerializable(typeof(InfoStatusJson))]
[JsonSerializable(typeof(InfoBackupJson))]
[JsonSerializable(typeof(InfoCheckJson))]
[JsonSerializable(typeof(ManifestChangeJson))]
[JsonSerializable(typeof(ManifestHistoryJson))]
[JsonSerializable(typeof(ManifestListJson))]
[JsonSerializable(typeof(SettingJson))]
[JsonSerializable(typeof(SettingOriginJson))]
[JsonSerializable(typeof(UnlockJson))]
internal sealed partial class InfoJson : JsonSerializerContext;
