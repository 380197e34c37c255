using Crux.Intent;
using Crux.Intent.Hordes;

namespace Crux.Operations.Lists;

/// <summary>What a horde says of its lists.</summary>
public sealed record VerdictJson(bool Admitted, IReadOnlyList<QuotaUse> Quotas, IReadOnlyList<Violation> Violations)
{
    public static VerdictJson? Of(AdmissionVerdict? verdict) =>
        verdict is null ? null : new(!verdict.Violations.Any(it => it.Denied), verdict.Quotas, verdict.Violations);

    public static string Limit(string resource, long limit) =>
        limit == 0 ? "-" : AdmissionRules.Amount(resource, limit);
}
