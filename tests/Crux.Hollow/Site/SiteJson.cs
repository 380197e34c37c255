using System.Text.Json.Serialization;

namespace Crux.Hollow.Site;

/// <summary>The types of the shared files. The native program has no reflection.</summary>
[JsonSerializable(typeof(byte[]))]
[JsonSerializable(typeof(long[]))]
[JsonSerializable(typeof(RealFlock))]
[JsonSerializable(typeof(Tally))]
internal sealed partial class SiteJson : JsonSerializerContext;
