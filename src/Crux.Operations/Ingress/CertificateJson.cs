using Crux.Ingress;

namespace Crux.Operations.Ingress;

/// <summary>A certificate, and the order of its successor.</summary>
[AnswerOf("ingress cert put", "ingress cert rm", "ingress cert renew")]
public sealed record CertificateJson(
    List<string> Names,
    string Source,
    string? Expires,
    bool Ordering,
    string Problem,
    string? NextTry
)
{
    public static CertificateJson Of(CertificateState state) =>
        new(
            [.. state.Names],
            state.Source,
            TimeOf(state.NotAfterUnixMs),
            state.Ordering,
            state.Problem,
            TimeOf(state.NextTryUnixMs)
        );

    private static string? TimeOf(long unixMs) => unixMs == 0 ? null : Words.At(unixMs);
}
