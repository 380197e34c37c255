namespace Crux.Pastiche.Holders;

/// <summary>Who holds what, built from the nodes' inventories. It is never stored: a new leader starts with an empty table.</summary>
/// <remarks>Thread-safe.</remarks>
internal sealed class HolderTable
{
    /// <summary>Holders named in one listing, over all its files. The others are only counted.</summary>
    private const int MaxNamedHolders = 30_000;

    private readonly Lock _gate = new();
    private readonly Dictionary<NodeId, Report> _reports = [];
    private readonly SortedDictionary<string, Dictionary<NodeId, long>> _files = new(StringComparer.Ordinal);

    /// <summary>Raised when an inventory arrives or ends.</summary>
    public ChangeSignal Changed { get; } = new();

    /// <summary>Replaces what is known of a node. Entries that are malformed or over the limit are ignored.</summary>
    /// <param name="session">Identifies the call that brought the inventory.</param>
    public void Set(NodeId node, object session, Inventory inventory)
    {
        var holder = inventory.Node?.Clone() ?? new Holder();
        holder.NodeId = node.ToString();
        var files = inventory.Files.Take(PasticheLimits.MaxFiles).Where(file => Checksum.TryParse(file.Checksum, out var sum, out _) && sum.ToString() == file.Checksum).ToList();
        lock (_gate)
        {
            Clear(node);
            _reports[node] = new Report(session, holder, [.. files.Select(file => file.Checksum).Distinct()]);
            foreach (var file in files)
            {
                if (!_files.TryGetValue(file.Checksum, out var holders))
                    _files[file.Checksum] = holders = [];
                holders[node] = file.SizeBytes;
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
            var sums = only.Count == 0 ? [.. _files.Keys] : only.Select(sum => sum.ToString()).Distinct().Where(_files.ContainsKey).Order(StringComparer.Ordinal).ToList();
            var named = MaxNamedHolders / Math.Clamp(sums.Count, 1, PasticheLimits.MaxFiles);
            return new FileListing
            {
                Files = { sums.Take(PasticheLimits.MaxFiles).Select(sum => Locate(sum, counts, named)).Where(file => file.Holders.Count > 0) },
                Truncated = sums.Count > PasticheLimits.MaxFiles,
            };
        }
    }

    /// <summary>The files with at least one and fewer than <paramref name="copies"/> holders.</summary>
    public List<FileLocation> ListScarce(int copies, Func<NodeId, bool> counts)
    {
        lock (_gate)
            return [.. _files.Where(file => file.Value.Keys.Where(counts).Take(copies).Count() is > 0 and var held && held < copies).Select(file => Locate(file.Key, counts, copies))];
    }

    private FileLocation Locate(string sum, Func<NodeId, bool> counts, int named)
    {
        var holders = _files[sum].Where(pair => counts(pair.Key)).ToList();
        return new FileLocation
        {
            Checksum = sum,
            SizeBytes = holders.Select(pair => pair.Value).DefaultIfEmpty().Max(),
            Holders = { holders.Take(named).Select(pair => _reports[pair.Key].Holder) },
            MoreHolders = Math.Max(0, holders.Count - named),
        };
    }

    private void Clear(NodeId node)
    {
        if (!_reports.Remove(node, out var report))
            return;
        foreach (var sum in report.Checksums)
        {
            if (_files[sum].Remove(node) && _files[sum].Count == 0)
                _files.Remove(sum);
        }
    }

    private sealed record Report(object Session, Holder Holder, string[] Checksums);
}
