using System.Text.Json.Nodes;
using System.Text.Json.Serialization.Metadata;

namespace Crux.Cli.Api;

/// <summary>Describes the types of answers in the schema language of OpenAPI 3.0, from what the serializer knows of them.</summary>
internal sealed class JsonSchemas
{
    private readonly Dictionary<Type, string> _names = [];

    /// <summary>The named schemas that <see cref="Of"/> has referred to.</summary>
    public JsonObject Components { get; } = [];

    public static JsonObject Reference(string name) => new() { ["$ref"] = $"#/components/schemas/{name}" };

    public static JsonObject Typed(string type) => new() { ["type"] = type };

    public static JsonObject ArrayOf(JsonObject items) => new() { ["type"] = "array", ["items"] = items };

    public JsonObject Of(JsonTypeInfo info)
    {
        var type = Nullable.GetUnderlyingType(info.Type) ?? info.Type;
        if (
            type == typeof(string)
            || type == typeof(Google.Protobuf.ByteString)
            || type == typeof(byte[])
            || type.IsEnum
        )
            return Typed("string");
        return Type.GetTypeCode(type) switch
        {
            TypeCode.Boolean => Typed("boolean"),
            >= TypeCode.SByte and <= TypeCode.UInt64 => Typed("integer"),
            TypeCode.Single or TypeCode.Double or TypeCode.Decimal => Typed("number"),
            _ => info.Kind switch
            {
                JsonTypeInfoKind.Enumerable => ArrayOf(Of(info.Options.GetTypeInfo(info.ElementType!))),
                JsonTypeInfoKind.Dictionary => new()
                {
                    ["type"] = "object",
                    ["additionalProperties"] = Of(info.Options.GetTypeInfo(info.ElementType!)),
                },
                JsonTypeInfoKind.Object => Reference(Define(info.Options.GetTypeInfo(type))),
                _ => [],
            },
        };
    }

    private string Define(JsonTypeInfo info)
    {
        if (_names.TryGetValue(info.Type, out var known))
            return known;
        var isMessage = typeof(Google.Protobuf.IMessage).IsAssignableFrom(info.Type);
        var plain = $"{(isMessage ? "View" : "")}{info.Type.DeclaringType?.Name}{info.Type.Name}".Replace(
            "Json",
            "",
            StringComparison.Ordinal
        );
        var name = _names[info.Type] = _names.ContainsValue(plain)
            ? $"{info.Type.Namespace!.Split('.')[^1]}{plain}"
            : plain;
        var properties = new JsonObject();
        foreach (var property in info.Properties.Where(it => it.Get is not null))
        {
            var schema = Of(info.Options.GetTypeInfo(property.PropertyType));
            // Generated messages have no annotations. Only their fields of another message can be null.
            var isReference = schema.ContainsKey("$ref");
            if (isMessage ? isReference : property.IsGetNullable)
                (schema = isReference ? new() { ["allOf"] = new JsonArray(schema) } : schema)["nullable"] = true;
            properties[property.Name] = schema;
        }
        Components[name] = new JsonObject { ["type"] = "object", ["properties"] = properties };
        return name;
    }
}
