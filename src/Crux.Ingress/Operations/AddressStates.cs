using Crux.Ingress.Addresses;
using Crux.Node.Systems;

namespace Crux.Ingress.Operations;

/// <summary>What an ingress node's gateway has reported of the shared addresses, and what the reports of all nodes mean together.</summary>
/// <remarks>Thread-safe.</remarks>
internal sealed class AddressStates(NodeContext node)
{
    public const string UnfitCode = "ingress-address",
        UnheldCode = "ingress-address-unheld",
        SplitCode = "ingress-address-split";

    /// <summary>A gateway reports once a second.</summary>
    private static readonly TimeSpan ReportLimit = TimeSpan.FromSeconds(4);

    private readonly Lock _gate = new();
    private Dictionary<string, (AddressReport Report, Instant At)> _reports = [];

    // Those of the last holders. A holder whose daemon is down leaves the view, and goes on serving.
    private Dictionary<string, string> _names = [];

    /// <summary>Joins what the nodes say into <paramref name="overview"/>, with the troubles that only show there.</summary>
    public static void Join(IEnumerable<SharedAddress> answers, IngressOverview overview)
    {
        foreach (var same in answers.GroupBy(answer => answer.Address))
        {
            var own = same.SelectMany(answer => answer.Holders).ToList();
            var holders = own.Count > 0 ? own : [.. same.SelectMany(answer => answer.HeardHolders).Distinct()];
            var standbys = same.SelectMany(answer => answer.Standbys).Except(holders);
            overview.Addresses.Add(
                new SharedAddress
                {
                    Address = same.Key,
                    Holders = { holders },
                    Standbys = { standbys },
                }
            );
            if (FindTrouble(same.Key, holders) is { } trouble)
                overview.Troubles.Add(trouble);
        }
    }

    public void Add(IReadOnlyList<AddressReport> reports)
    {
        if (reports.Count == 0)
            return;
        lock (_gate)
        {
            _reports = reports.ToDictionary(report => report.Address, report => (report, node.Clock.Now()));
            _names = reports.SelectMany(report => report.OtherHolders).Distinct().ToDictionary(id => id, NameOf);
        }
    }

    /// <summary>Adds this node's part to <paramref name="overview"/>.</summary>
    public void Describe(IngressTable table, string name, IngressOverview overview)
    {
        lock (_gate)
        {
            foreach (var address in table.Settings.Addresses)
            {
                var shared = new SharedAddress { Address = address };
                overview.Addresses.Add(shared);
                if (!_reports.TryGetValue(address, out var last))
                    continue;
                var report =
                    node.Clock.Now() - last.At < ReportLimit
                        ? last.Report
                        : new() { Problem = "Its gateway does not answer." };
                shared.HeardHolders.AddRange(report.OtherHolders.Select(NameOf));
                if (report.Problem.Length > 0)
                    overview.Troubles.Add(
                        new IngressTrouble
                        {
                            Code = UnfitCode,
                            Text = $"{name} can't hold the address {address}.",
                            Advice = report.Problem,
                        }
                    );
                else if (report.Holds)
                    shared.Holders.Add(name);
                else if (!table.Draining)
                    shared.Standbys.Add(name);
            }
        }
    }

    private static IngressTrouble? FindTrouble(string address, List<string> holders) =>
        holders.Count switch
        {
            0 => new()
            {
                Code = UnheldCode,
                Text = $"No node holds the address {address}.",
                Advice = "If that lasts for more than a few seconds, see 'crux ingress'.",
            },
            1 => null,
            _ => new()
            {
                Code = SplitCode,
                Text = $"Several nodes hold the address {address}: {string.Join(", ", holders)}.",
                Advice =
                    $"They don't hear each other. They need one layer-2 network, with UDP port {AddressSocket.Port} open.",
            },
        };

    private string NameOf(string id)
    {
        var member = NodeId.TryParse(id, out var parsed) ? node.View.Current.Find(parsed) : null;
        return member?.Name ?? _names.GetValueOrDefault(id) ?? parsed.Brief;
    }
}
