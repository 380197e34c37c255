using Crux.Store.Wire;

namespace Crux.Operations.Info;

/// <summary>A key and its value: as text if it is UTF-8, and otherwise in base64.</summary>
[AnswerOf("info get")]
public sealed record InfoEntryJson(string Key, string? Value, string? ValueBase64, long Revision)
{
    public static InfoEntryJson Of(Item item) =>
        new(item.Key, InfoValue.TextOf(item.Value), InfoValue.Base64Of(item.Value), item.Revision);
}
