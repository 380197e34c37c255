using Crux.Store.Wire;

namespace Crux.Operations.Info;

/// <summary>One line of <c>crux info watch</c>.</summary>
[AnswerOf("info watch")]
public sealed record InfoChangeJson(long Revision, string Kind, string Key, string? Value, string? ValueBase64)
{
    public static InfoChangeJson Of(long revision, Write write) =>
        write.HasValue
            ? new(revision, "put", write.Key, InfoValue.TextOf(write.Value), InfoValue.Base64Of(write.Value))
            : new(revision, "delete", write.Key, null, null);
}
