using Crux.Protos;

namespace Crux.Operations.Flock;

/// <summary><c>crux key show --json</c> and <c>crux key rotate --json</c>. Generation 0: the flock file's secret alone. Next 0: nothing is on its way.</summary>
[AnswerOf("key show", "key rotate")]
public sealed record KeysJson(
    uint Generation,
    ulong Epoch,
    double AgeSeconds,
    bool Outdated,
    string SecretTag,
    uint Next,
    uint Holding,
    uint Needed,
    IReadOnlyList<string> Missing,
    string? Refused
)
{
    public static KeysJson Of(GetKeysReply keys) =>
        new(
            keys.Generation,
            keys.Epoch,
            keys.Age.ToTimeSpan().TotalSeconds,
            keys.Outdated,
            Rotation.Hex(keys.SecretTag),
            keys.Next,
            keys.Holding,
            keys.Needed,
            [.. keys.Missing],
            keys.Refused.Length > 0 ? keys.Refused : null
        );
}
