using Crux.Contracts.Files;
using Crux.Plumbing;

namespace Crux.Pastiche.Holders;

/// <summary>Who holds what, built from the nodes' inventories. It is never stored: a new leader starts with an empty table.</summary>
/// <remarks>Thread-safe.</remarks>
internal sealed class HolderTable
{
    /// <summary>Holders named in one listing, over all its files. The others are only counted.</summary>
    private const int MaxNamedHolders = 30_000;

    /// <summary>Nodes with offered directories that one listing names, chosen at random.</summary>
    private const int MaxOffering = 32;

    private readonly HashSet<NodeId> _offering = [];
    private readonly Lock _gate = new();
    private readonly Dictionary<NodeId, Report> _reports = [];
    private readonly SortedDictionary<string, Copies> _files = new(StringComparer.Ordinal);

    /// <summary>Raised when an inventory arrives or ends.</summary>
    public ChangeSignal Changed { get; } = new();

    /// <summary>The first inventory of a session replaces what is known of a node, and later ones change it. Entries that are malformed or over the limit are ignored.</summary>
    /// <param name="session">Identifies the call that brought the inventory.</param>
    public void Set(NodeId node, object session, Inventory inventory)
    {
        var holder = inventory.Node?.Clone() ?? new Holder();
        holder.NodeId = node.ToString();
        var files = inventory
            .Files.Take(PasticheLimits.MaxFiles)
            .Where(file => Checksum.TryParse(file.Checksum, out var sum, out _) && sum.ToString() == file.Checksum)
            .ToList();
        lock (_gate)
        {
            if (!_reports.TryGetValue(node, out var report) || report.Session != session)
            {
                // A change that an older session sent late.
                if (inventory.Node is null)
                    return;
                Clear(node);
                _reports[node] = report = new Report(session, holder, []);
            }
            if (inventory.Offers)
                _offering.Add(node);
            foreach (var sum in inventory.Removed.Where(report.Checksums.Remove))
                Remove(sum, node);
            foreach (
                var file in files.Where(file =>
                    report.Checksums.Count < PasticheLimits.MaxFiles || report.Checksums.Contains(file.Checksum)
                )
            )
            {
                if (!_files.TryGetValue(file.Checksum, out var holders))
                    _files[file.Checksum] = holders = new Copies(file.Checksum);
                report.Checksums.Add(holders.Checksum);
                holders[node] = (file.SizeBytes, file.Marks);
            }
        }
        Changed.Raise();
    }

    /// <summary>Forgets a node, unless a newer session has reported for it.</summary>
    public void End(NodeId node, object session)
    {
        lock (_gate)
        {
            if (_reports.GetValueOrDefault(node)?.Session != session)
                return;
            Clear(node);
        }
        Changed.Raise();
    }

    /// <summary>The named files, or all, with those of their holders that <paramref name="counts"/> accepts.</summary>
    public FileListing List(IReadOnlyCollection<Checksum> only, Func<NodeId, bool> counts)
    {
        lock (_gate)
        {
            var sums =
                only.Count == 0
                    ? [.. _files.Keys]
                    : only.Select(sum => sum.ToString())
                        .Distinct()
                        .Where(_files.ContainsKey)
                        .Order(StringComparer.Ordinal)
                        .ToList();
            var named = MaxNamedHolders / Math.Clamp(sums.Count, 1, PasticheLimits.MaxListedFiles);
            return new FileListing
            {
                Files =
                {
                    sums.Take(PasticheLimits.MaxListedFiles)
                        .Select(sum => Locate(sum, counts, named))
                        .Where(file => file.Holders.Count > 0),
                },
                Truncated = sums.Count > PasticheLimits.MaxListedFiles,
                Offering =
                {
                    _offering.Where(counts).Shuffle().Take(MaxOffering).Select(node => _reports[node].Holder),
                },
            };
        }
    }

    /// <summary>All files of which a copy has a mark, however many they are.</summary>
    public List<string> ListMarked()
    {
        lock (_gate)
            return [.. _files.Where(file => file.Value.Values.Any(copy => copy.Marks != 0)).Select(file => file.Key)];
    }

    /// <summary>The files with at least one and fewer than <paramref name="copies"/> holders.</summary>
    public List<FileLocation> ListScarce(int copies, Func<NodeId, bool> counts)
    {
        lock (_gate)
        {
            var absent = _reports.Keys.Count(node => !counts(node));
            return
            [
                .. _files
                    .Values.Where(file =>
                        file.Count - absent < copies && file.Keys.Count(counts) is > 0 and var held && held < copies
                    )
                    .Select(file => Locate(file.Checksum, counts, copies)),
            ];
        }
    }

    /// <summary>How many holders each of the files has, counted up to <see cref="PasticheLimits.Copies"/>.</summary>
    public Dictionary<Checksum, int> CountCopies(IEnumerable<Checksum> files, Func<NodeId, bool> counts)
    {
        lock (_gate)
            return files.ToDictionary(
                sum => sum,
                sum =>
                    _files.GetValueOrDefault(sum.ToString())?.Keys.Where(counts).Take(PasticheLimits.Copies).Count()
                    ?? 0
            );
    }

    private FileLocation Locate(string sum, Func<NodeId, bool> counts, int named)
    {
        var holders = _files[sum].Where(pair => counts(pair.Key)).ToList();
        return new FileLocation
        {
            Checksum = sum,
            SizeBytes = holders.Select(pair => pair.Value.SizeBytes).DefaultIfEmpty().Max(),
            Marks = holders.Aggregate(0u, (marks, pair) => marks | pair.Value.Marks),
            Holders = { holders.Take(named).Select(pair => _reports[pair.Key].Holder) },
            MoreHolders = Math.Max(0, holders.Count - named),
        };
    }

    private void Clear(NodeId node)
    {
        if (!_reports.Remove(node, out var report))
            return;
        _offering.Remove(node);
        foreach (var sum in report.Checksums)
            Remove(sum, node);
    }

    private void Remove(string sum, NodeId node)
    {
        if (_files[sum].Remove(node) && _files[sum].Count == 0)
            _files.Remove(sum);
    }

    /// <summary>The holders of one file. Their reports share its string.</summary>
    private sealed class Copies(string checksum) : Dictionary<NodeId, (long SizeBytes, uint Marks)>
    {
        public string Checksum => checksum;
    }

    private sealed record Report(object Session, Holder Holder, HashSet<string> Checksums);
}
