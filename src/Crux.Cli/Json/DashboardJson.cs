using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using Crux.Monitoring;
using Crux.Operations;
using Crux.Operations.Monitoring;
using Crux.Operations.Services;
using Crux.Operations.Views;
using Crux.Pastiche;
using Crux.Placement;
using Crux.Protos;
using Google.Protobuf;

namespace Crux.Cli.Json;

/// <summary>Every answer that the page gets. Bytes are hexadecimal, and enums are names in camelCase.</summary>
[JsonSourceGenerationOptions(GenerationMode = JsonSourceGenerationMode.Metadata)]
[JsonSerializable(typeof(AccessView))]
[JsonSerializable(typeof(DrainView))]
[JsonSerializable(typeof(HistoryView))]
[JsonSerializable(typeof(VolumesJson))]
[JsonSerializable(typeof(Operations.Lists.LossesJson))]
[JsonSerializable(typeof(DashboardAnswers.SignedIn))]
[JsonSerializable(typeof(DashboardAnswers.HordeChoices))]
[JsonSerializable(typeof(List<DashboardAnswers.MemberRow>))]
[JsonSerializable(typeof(List<DashboardAnswers.ListRow>))]
[JsonSerializable(typeof(List<DashboardAnswers.MusterRow>))]
[JsonSerializable(typeof(DashboardAnswers.IngressPage))]
[JsonSerializable(typeof(List<HealthLineJson>))]
[JsonSerializable(typeof(List<LostNode>))]
[JsonSerializable(typeof(GetStatusReply))]
[JsonSerializable(typeof(ExamineReply))]
[JsonSerializable(typeof(Store.Wire.StoreStatus))]
[JsonSerializable(typeof(Overview))]
[JsonSerializable(typeof(SurveyReply))]
[JsonSerializable(typeof(FileListing))]
[JsonSerializable(typeof(IntentReply))]
internal sealed partial class DashboardJson : JsonSerializerContext
{
    private static readonly JsonSerializerOptions Form = new(JsonSerializerDefaults.Web)
    {
        Converters = { new HexConverter(), new EnumConverter() },
        TypeInfoResolver = new DashboardJson(),
    };

    public static JsonTypeInfo InfoOf(Type type) => Form.GetTypeInfo(type);

    public static string Text(object answer) => JsonSerializer.Serialize(answer, Form.GetTypeInfo(answer.GetType()));

    private sealed class HexConverter : JsonConverter<ByteString>
    {
        public override ByteString Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
            Google.Protobuf.ByteString.CopyFrom(Convert.FromHexString(reader.GetString()!));

        public override void Write(Utf8JsonWriter writer, ByteString value, JsonSerializerOptions options) =>
            writer.WriteStringValue(Words.Hex(value));
    }

    // The library's converter for all enums generates code at run time.
    private sealed class EnumConverter : JsonConverter<Enum>
    {
        public override bool CanConvert(Type typeToConvert) => typeToConvert.IsEnum;

        public override Enum Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
            (Enum)Enum.Parse(typeToConvert, reader.GetString()!, ignoreCase: true);

        public override void Write(Utf8JsonWriter writer, Enum value, JsonSerializerOptions options) =>
            writer.WriteStringValue(JsonNamingPolicy.CamelCase.ConvertName(value.ToString()));
    }
}
