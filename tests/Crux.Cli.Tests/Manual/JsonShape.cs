using System.Collections;
using System.Reflection;
using System.Text.Json;
using System.Text.Json.Serialization;
using Crux.Cli.Startup;
using Crux.Operations;

namespace Crux.Cli.Tests.Manual;

/// <summary>The keys that a record has in JSON.</summary>
internal static class JsonShape
{
    /// <summary>Each record that has an <see cref="AnswerOfAttribute"/>, once for each of its commands.</summary>
    public static IReadOnlyList<(string Command, string When, Type Record)> Answers { get; } =
    [
        .. from record in typeof(CruxCommand).Assembly.GetTypes().Concat(typeof(Session).Assembly.GetTypes())
        from attribute in record.GetCustomAttributes<AnswerOfAttribute>()
        from command in attribute.Commands
        orderby attribute.When.Length, record.FullName
        select (command, attribute.When, record),
    ];

    public static List<Key> KeysOf(Type record) =>
        [
            .. from property in record.GetProperties(BindingFlags.Public | BindingFlags.Instance)
            where property.GetCustomAttribute<JsonIgnoreAttribute>() is not { Condition: JsonIgnoreCondition.Always }
            let item = ItemOf(property.PropertyType)
            let type = item ?? property.PropertyType
            select new Key(
                property.GetCustomAttribute<JsonPropertyNameAttribute>()?.Name
                    ?? JsonNamingPolicy.CamelCase.ConvertName(property.Name),
                Nullable.GetUnderlyingType(type) ?? type,
                IsArray: item is not null,
                IsNullable: new NullabilityInfoContext().Create(property).ReadState == NullabilityState.Nullable
            ),
        ];

    /// <summary>The JSON type; "map" for an object whose keys are the user's.</summary>
    public static string KindOf(Type type) =>
        type == typeof(string) || type == typeof(DateTimeOffset) || type == typeof(byte[]) ? "string"
        : type == typeof(bool) ? "bool"
        : type.IsPrimitive || type.IsEnum ? "number"
        : typeof(IEnumerable).IsAssignableFrom(type) || type == typeof(JsonElement) ? "map"
        : "object";

    private static Type? ItemOf(Type type)
    {
        var sequence = type.GetInterfaces()
            .Append(type)
            .FirstOrDefault(it => it.IsGenericType && it.GetGenericTypeDefinition() == typeof(IEnumerable<>));
        var item = KindOf(type) == "string" ? null : sequence?.GenericTypeArguments[0];
        return item is { IsGenericType: true } && item.GetGenericTypeDefinition() == typeof(KeyValuePair<,>)
            ? null
            : item;
    }

    /// <summary>The type of an array is that of its items.</summary>
    internal sealed record Key(string Name, Type Type, bool IsArray, bool IsNullable);
}
