using Crux.Ingress.Certificates;
using Crux.Ingress.Tables;

namespace Crux.Ingress.Operations;

/// <summary>Describes the certificates of one table, and what is wrong with them. It does no IO.</summary>
/// <param name="isOrdering">Whether the node that a record names is still at it.</param>
internal sealed class CertificateStates(
    IngressTable table,
    IngressRecords? records,
    Func<OrderRecord, bool> isOrdering,
    DateTimeOffset now
)
{
    public const string Acme = "acme",
        Given = "given",
        Flock = "flock";

    /// <summary>An operator is warned of a certificate that ends within this time, and is past two thirds of its life.</summary>
    private static readonly TimeSpan WarningTime = TimeSpan.FromDays(30);

    private readonly CertificateChoice _choice = new(table.Certificates);
    private readonly CertificateNeeds _needs = new(table, records ?? new());

    public static CertificateState Describe(StoredCertificate stored) =>
        new()
        {
            Names = { stored.Names },
            Source = stored.Directory.Length > 0 ? Acme : Given,
            NotAfterUnixMs = stored.NotAfterUnixMs,
        };

    public CertificateState Of(string host)
    {
        var state = _choice.Find(host, now) is { } served
            ? Describe(served.Stored)
            : new() { Names = { host }, Source = Flock };
        if (records is null || !_needs.IsDue(host, now))
            return state;
        var order = _needs.OrdersOf(host);
        var isRunning = isOrdering(order);
        var next = isRunning
            ? 0
            : OrderRules.NextTry(order, isOrdering: false, renewalLife: _needs.FindRenewalLife(host, now));
        var waits = next > now.ToUnixTimeMilliseconds();
        state.Ordering = true;
        state.Problem =
            order.Problem.Length > 0 || !waits
                ? order.Problem
                : "It has had as many orders as the authority's limits allow for now.";
        state.NextTryUnixMs = waits ? next : 0;
        return state;
    }

    /// <summary>Null if all is well with the host's certificate.</summary>
    public IngressTrouble? FindTrouble(string host)
    {
        var (state, served) = (Of(host), _choice.Find(host, now)?.Stored);
        var next = state.NextTryUnixMs > 0 ? $"The next try is at {At(state.NextTryUnixMs):HH:mm} UTC. " : "";
        var advice =
            state.Problem.Length > 0 ? $"{next}After a correction, run 'crux ingress cert renew {host}'."
            : state.Source == Acme ? "See 'crux ingress'."
            : "Run 'crux ingress cert put FILE' with a new one.";
        if (served is not null && IsEnding(served, state))
        {
            var verb = At(served.NotAfterUnixMs) > now ? "expires" : "expired";
            return Trouble(
                "certificate-expiry",
                $"The certificate of {host} {verb} on {At(served.NotAfterUnixMs):yyyy-MM-dd HH:mm} UTC. {state.Problem}",
                advice
            );
        }
        if (state.Problem.Length > 0)
            return Trouble(
                "certificate-order",
                $"{host} has no {(served is null ? "certificate that browsers trust" : "new certificate")}. {state.Problem}",
                advice
            );
        return served is null && _needs.IsPublic(host) && !_needs.CanOrder(host)
            ? Trouble(
                "certificate-missing",
                $"{host} has no certificate that browsers trust, because a wildcard needs the DNS challenge.",
                "Add a 'dns' line to the 'ingress' statement, or run 'crux ingress cert put FILE'."
            )
            : null;
    }

    private static DateTimeOffset At(long unixMs) => DateTimeOffset.FromUnixTimeMilliseconds(unixMs);

    private static IngressTrouble Trouble(string code, string text, string advice) =>
        new()
        {
            Code = code,
            Text = text.TrimEnd(),
            Advice = advice,
        };

    // A renewal gets some time before it is a trouble, unless it has failed.
    private bool IsEnding(StoredCertificate served, CertificateState state)
    {
        var renewal = CertificateNeeds.RenewalOf(served);
        var grace = state is { Source: Acme, Problem: "" } ? (served.NotAfterUnixMs - renewal) / 10 : 0;
        return now >= At(renewal + grace) && At(served.NotAfterUnixMs) - now < WarningTime;
    }
}
