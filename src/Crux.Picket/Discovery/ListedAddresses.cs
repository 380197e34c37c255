using Crux.Machines.Registry;

namespace Crux.Picket.Discovery;

/// <summary>Decides which addresses of one service an instance's files list. It does no IO.</summary>
/// <remarks>
/// The registry does not say why a service has no instance. So its last addresses stay for a time that depends on how they went,
/// and only time with a synchronized registry and an elected leader counts.
/// </remarks>
internal sealed class ListedAddresses
{
    /// <summary>It stopped on a node that is up. A daemon that has restarted registers its instances sooner.</summary>
    public static readonly TimeSpan AfterStop = TimeSpan.FromSeconds(10);

    /// <summary>It crashed, or the cause is unknown. The longest back-off is shorter.</summary>
    public static readonly TimeSpan AfterCrash = TimeSpan.FromMinutes(1);

    /// <summary>Its node's daemon is away, and the instance may still serve.</summary>
    public static readonly TimeSpan WhileAway = TimeSpan.FromMinutes(10);

    /// <summary>A file lists the best so many instances of a service.</summary>
    private const int MaxAddresses = 1_000;

    // Null until this daemon has seen the service serve: the files then hold what an earlier daemon, or the start, has written.
    private List<Address>? _last;
    private Instant? _noneSince;

    /// <summary>The addresses that serve, sorted and separated by commas.</summary>
    public static string Serving(RankedOffers ranked) => Join(Best(ranked));

    /// <summary>The addresses to list now; null if the files must stay as they are.</summary>
    public string? Update(ReeveAnswer answer, GroupSnapshot view, Instant now)
    {
        var isSynchronized = answer is { IsComplete: true, Steward: StewardPhase.Ready };
        if (isSynchronized && Best(answer.Ranked) is { Count: > 0 } serving)
        {
            _last = serving;
            return Join(serving);
        }
        // The steward of a minority knows nothing of the other nodes.
        if (!isSynchronized || view.Grade != LeaderGrade.Fenced)
        {
            _noneSince = null;
            _last?.ForEach(address => address.MissingSince = null);
            return null;
        }
        if (_last is null)
        {
            _noneSince = answer.Ranked.LeftOut.IsEmpty ? _noneSince ?? now : null;
            if (_noneSince is not { } since || now < since + AfterCrash)
                return null;
            _last = [];
        }
        var entries = answer
            .Ranked.Offered.Concat(answer.Ranked.LeftOut)
            .Select(offer => offer.Entry)
            .ToLookup(entry => entry.Address);
        _last.RemoveAll(address => !address.Stays(entries[address.Value].FirstOrDefault(), view, now));
        return Join(_last);
    }

    private static List<Address> Best(RankedOffers ranked) =>
        [
            .. Offers
                .Listed(ranked)
                .Take(MaxAddresses)
                .Select(offer => new Address(offer.Entry.Address, offer.Entry.Node)),
        ];

    private static string Join(List<Address> addresses) =>
        string.Join(',', addresses.Select(it => it.Value).Distinct().Order());

    private sealed class Address(NetAddress value, NodeId node)
    {
        private bool _hasFailed;
        private bool _wasAway;

        public NetAddress Value => value;

        public Instant? MissingSince { get; set; }

        /// <param name="entry">What the registry still has of the service at this address.</param>
        public bool Stays(ServiceEntry? entry, GroupSnapshot view, Instant now)
        {
            var member = view.Find(node);
            var isUnknown = member is null && view.MayBeUnnamed(node);
            var isAway = !isUnknown && member is null or { Status: MemberStatus.Unreachable };
            // A node that returns needs time to register its instances.
            if (entry is not null || isAway != _wasAway)
                MissingSince = null;
            _wasAway = isAway;
            _hasFailed = entry is null ? _hasFailed : entry.Status == ServiceStatus.Unhealthy;
            var limit =
                isAway ? WhileAway
                : _hasFailed || isUnknown ? AfterCrash
                : AfterStop;
            return now < (MissingSince ??= now) + limit;
        }
    }
}
