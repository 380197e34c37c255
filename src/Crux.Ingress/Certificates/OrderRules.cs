using Google.Protobuf.Collections;

namespace Crux.Ingress.Certificates;

/// <summary>Decides when a certificate may be ordered, so that no rate limit of an authority is reached. It does no IO.</summary>
/// <remarks>Times are Unix milliseconds. Each limit is below that of Let's Encrypt. None holds back a renewal that is due.</remarks>
internal static class OrderRules
{
    /// <summary>A node has so long for its order. Only if it leaves the flock may another begin earlier.</summary>
    public const long OrderMs = 4 * Minute;

    /// <summary>The same with the DNS challenge, where a record may take long to reach all name servers.</summary>
    public const long DnsOrderMs = 20 * Minute;

    private const long Minute = 60_000,
        Hour = 60 * Minute,
        Day = 24 * Hour,
        Week = 7 * Day;

    /// <summary>A failed renewal is tried again at least so often within the certificate's life.</summary>
    private const int MinTriesInLife = 48;

    /// <summary>For one host name.</summary>
    private const int MaxAttemptsPerHour = 4,
        MaxIssuedPerWeek = 4;

    /// <summary>For the flock. Names that don't lead to it get only a part, so that they can't keep the others waiting.</summary>
    private const int MaxAttemptsInThreeHours = 200,
        MaxAstrayInThreeHours = 50;

    /// <summary>First certificates for the names of one domain.</summary>
    private const int MaxNewPerWeek = 40;

    private static readonly long[] Pauses =
    [
        Minute,
        5 * Minute,
        20 * Minute,
        Hour,
        2 * Hour,
        4 * Hour,
        8 * Hour,
        12 * Hour,
    ];

    /// <summary>The record as it counts for this directory. What another has refused says nothing about this one.</summary>
    /// <param name="dns">The provider of the DNS challenge. With another, the last failure no longer counts either.</param>
    public static OrderRecord For(OrderRecord? record, string directory, string dns = "")
    {
        if (record is null || record.Directory != directory)
            return new()
            {
                Version = IngressKeys.Version,
                Directory = directory,
                Dns = dns,
                Asked = record?.Asked ?? false,
            };
        return record.Dns == dns
            ? record
            : new(record)
            {
                Dns = dns,
                Failures = 0,
                Problem = "",
            };
    }

    public static long LimitOf(OrderRecord record) => record.Dns.Length > 0 ? DnsOrderMs : OrderMs;

    /// <summary>The earliest time for a host's next order.</summary>
    /// <param name="isOrdering">Whether the node that the record names is still at it.</param>
    /// <param name="hasArrived">Whether a name that did not lead to an ingress node now does.</param>
    /// <param name="renewalLife">The whole life of the host's certificate, if its age makes a renewal due.</param>
    public static long NextTry(OrderRecord record, bool isOrdering, bool hasArrived = false, long? renewalLife = null)
    {
        var wasInterrupted = record.Node.Length > 0 && !isOrdering && record.Failures == 1;
        var pause =
            record.Failures == 0 || wasInterrupted || hasArrived
                ? 0
                : Pauses[Math.Min(record.Failures, Pauses.Length) - 1];
        if (renewalLife is { } life)
            pause = Math.Min(pause, Math.Max(Minute, life / MinTriesInLife));
        var afterPause =
            pause == 0 && !isOrdering ? 0 : record.TriedUnixMs + Math.Max(pause, isOrdering ? LimitOf(record) : 0);
        var afterAttempts = FreeAt(record.AttemptsUnixMs, MaxAttemptsPerHour, Hour);
        var afterLimits = renewalLife switch
        {
            null => Math.Max(afterAttempts, FreeAt(record.IssuedUnixMs, MaxIssuedPerWeek, Week)),
            // Only failures can reach this limit then, and the authority has one for those too.
            >= Day => afterAttempts,
            // A certificate may be due as soon as it is issued, which must not make a tight loop.
            _ => FreeAt(record.AttemptsUnixMs, 1, Minute),
        };
        return Math.Max(afterPause, afterLimits);
    }

    /// <summary>Why the flock as a whole must not order for a host now; null if it may. Don't ask for a renewal that is due.</summary>
    /// <param name="all">By host name.</param>
    /// <param name="isNew">Whether the host has no certificate from this directory.</param>
    public static string? FindBar(
        IReadOnlyDictionary<string, OrderRecord> all,
        string host,
        bool isNew,
        bool isAstray,
        long now
    )
    {
        var attempts = all.Values.Sum(record => record.AttemptsUnixMs.Count(at => now - at < 3 * Hour));
        if (attempts >= (isAstray ? MaxAstrayInThreeHours : MaxAttemptsInThreeHours))
            return $"The flock has made {attempts} orders in three hours, so this one waits.";
        var domain = DomainOf(host);
        var issued = all.Count(it =>
            it.Value.IssuedUnixMs is [var only] && now - only < Week && DomainOf(it.Key) == domain
        );
        return isNew && issued >= MaxNewPerWeek
            ? $"{issued} names of {domain} have got their first certificate this week, so this one waits."
            : null;
    }

    /// <summary>The record to write before an order.</summary>
    public static OrderRecord Begin(OrderRecord record, string node, bool isAstray, long now) =>
        new(Tried(record, isAstray, now)) { Node = node, AttemptsUnixMs = { now } };

    /// <summary>The record to write instead of an order that is barred.</summary>
    public static OrderRecord PutOff(OrderRecord record, string problem, bool isAstray, long now) =>
        new(Tried(record, isAstray, now)) { Problem = problem };

    /// <param name="problem">Null if a certificate was issued.</param>
    public static OrderRecord End(OrderRecord record, string? problem, long now) =>
        problem is not null
            ? new(record) { Node = "", Problem = problem }
            : new(record)
            {
                Node = "",
                Problem = "",
                Failures = 0,
                Astray = false,
                Asked = false,
                IssuedUnixMs = { now },
            };

    /// <summary>Whether nothing in it matters to a limit any more.</summary>
    public static bool IsSpent(OrderRecord record, long now) => now - record.TriedUnixMs > Week;

    private static OrderRecord Tried(OrderRecord record, bool isAstray, long now)
    {
        var next = new OrderRecord(record)
        {
            TriedUnixMs = now,
            Failures = record.Failures + 1,
            Astray = isAstray,
            Node = "",
        };
        next.AttemptsUnixMs.Clear();
        next.AttemptsUnixMs.AddRange(record.AttemptsUnixMs.Where(at => now - at < 3 * Hour));
        next.IssuedUnixMs.Clear();
        next.IssuedUnixMs.AddRange(record.IssuedUnixMs.TakeLast(MaxIssuedPerWeek));
        return next;
    }

    private static long FreeAt(RepeatedField<long> times, int limit, long window) =>
        times.Count < limit ? 0 : times[^limit] + window;

    // The last two labels. Under a suffix such as co.uk that joins several domains, which errs on the safe side.
    private static string DomainOf(string host) => string.Join('.', host.Split('.').TakeLast(2));
}
