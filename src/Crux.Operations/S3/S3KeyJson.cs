using System.Text.Json.Serialization;
using Crux.Intent.Muster;
using Crux.Pastiche.S3;

namespace Crux.Operations.S3;

/// <summary>An S3 key, as the commands of <c>crux s3 key</c> show it.</summary>
/// <param name="Publishes">The apis that it may publish without approval.</param>
/// <param name="Nodes">The endpoints that accept it.</param>
[AnswerOf("s3 key new", "s3 key share")]
public sealed record S3KeyJson(
    string Name,
    string AccessKey,
    bool ReadOnly,
    IReadOnlyList<string> Publishes,
    IReadOnlyList<string> Nodes
)
{
    /// <summary>Only when the key is made.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? SecretKey { get; init; }

    /// <summary>Only when the key is made: the URL of one endpoint.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Endpoint { get; init; }

    public static S3KeyJson Of(KeyRecord key) =>
        new(
            key.Name,
            key.AccessKey,
            key.ReadOnly,
            MusterRules.TryReadDelegation(new MusterRecord { Delegation = key.Delegation }, out _, out var delegation)
                ? delegation.Apis
                : [],
            [.. key.ForEndpoints.Keys.Order(NaturalOrder.Instance)]
        );

    [AnswerOf("s3 key ls")]
    public sealed record Listing(IReadOnlyList<S3KeyJson> Keys);

    [AnswerOf("s3 key rm")]
    public sealed record Removal(string Name);
}
