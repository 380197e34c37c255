using System.Text.Json;

namespace Crux.Bench.Flock;

/// <summary>
/// The runs so far, a line each. Every run is added as it ends, so a bench that is killed leaves what it had, and the next one goes on
/// from there. Runs of a scenario that has changed don't count. Those of the last few codes before this one are kept, so that
/// <see cref="Succession"/> can carry them over: the longest runs may have to wait for hours that nobody has between two changes.
/// </summary>
/// <remarks>Thread-safe.</remarks>
internal sealed class Ledger
{
    /// <summary>How many codes before this one have their runs kept.</summary>
    public const int MostFormer = 6;

    private readonly Lock _gate = new();
    private readonly string _path;
    private readonly string _sources;
    private readonly List<SavedRun> _runs = [];
    private readonly List<CarryOver> _carried = [];

    /// <summary>Opens it, and changes nothing; see <see cref="Begin"/>.</summary>
    /// <param name="path">The file; it need not exist.</param>
    /// <param name="sources">Stands for the code whose runs count; see <see cref="CodeIdentity.OfSources"/>.</param>
    public Ledger(string path, string sources)
    {
        (_path, _sources) = (path, sources);
        if (File.Exists(path))
            ReadAll(File.ReadLines(path));
        var kept = Former.Take(MostFormer).Append(sources).ToHashSet(StringComparer.Ordinal);
        _runs.RemoveAll(run => !kept.Contains(SourcesOf(run)));
        Tidy();
    }

    /// <summary>The codes of the runs that can be carried over, the latest first.</summary>
    public IReadOnlyList<string> Former
    {
        get
        {
            lock (_gate)
                return [.. _runs.AsEnumerable().Reverse().Select(SourcesOf).Distinct(StringComparer.Ordinal).Where(code => code != _sources)];
        }
    }

    /// <summary>What the runs of this code rest on beside themselves, first things first.</summary>
    public IReadOnlyList<CarryOver> Carried
    {
        get
        {
            lock (_gate)
                return _runs.Exists(run => run.RanUnder is not null && SourcesOf(run) == _sources) ? [.. _carried.Where(it => it.To == _sources)] : [];
        }
    }

    /// <summary>How many of these runs former code made and this very code made again. What a code in between looked at says nothing of this one.</summary>
    public int RanAgain(IEnumerable<SavedRun> runs)
    {
        var sample = Carried.Where(it => it.Reran == _sources).SelectMany(it => it.Sample).ToHashSet(StringComparer.Ordinal);
        return runs.Count(run => run.RanUnder is not null && sample.Contains(run.Name()));
    }

    /// <summary>Whether a former code is known to make another history than this one of anything.</summary>
    public bool Differs(string former)
    {
        lock (_gate)
            return _carried.Exists(it => it.To == _sources && it.Carried == former && it.Changed is { Count: > 0 });
    }

    /// <summary>The batches of which this code has a run already, which came out otherwise than that seed did under a former one.</summary>
    public IReadOnlyList<string> ChangedSince(string former)
    {
        lock (_gate)
        {
            var then = _runs.Where(run => run.Trace is not null).ToLookup(run => (run.Code, run.Batch, run.Seed));
            return [.. _runs.Where(run => SourcesOf(run) == _sources)
                .Where(run => then[(run.Code.Replace(_sources, former, StringComparison.Ordinal), run.Batch, run.Seed)].Any(was => Succession.Difference(was, run) is not null))
                .Select(run => run.Batch).Distinct()];
        }
    }

    /// <summary>The runs of a batch that measured all that it measures now, by seed; of two runs of a seed the last.</summary>
    public IReadOnlyList<SavedRun> Of(Batch batch) => Find(batch, batch.Code);

    /// <summary>The same under a former code, of those whose trace was kept and whose seed did not run under this one.</summary>
    public IReadOnlyList<SavedRun> FormerOf(Batch batch, string former)
    {
        var here = Of(batch).Select(run => run.Seed).ToHashSet();
        return [.. Find(batch, batch.Code.Replace(_sources, former, StringComparison.Ordinal)).Where(run => run.Trace is not null && !here.Contains(run.Seed))];
    }

    /// <summary>The same under the last former code that has any.</summary>
    public IReadOnlyList<SavedRun> LastOf(Batch batch) => Former.Select(code => FormerOf(batch, code)).FirstOrDefault(runs => runs.Count > 0) ?? [];

    public void Add(SavedRun run)
    {
        lock (_gate)
        {
            _runs.Add(run);
            File.AppendAllText(_path, JsonSerializer.Serialize(run, JsonSerializerOptions.Web) + "\n");
        }
    }

    /// <summary>Writes it anew, without what is too old to keep. From then on it only grows, and others may add lines of their own.</summary>
    public void Begin()
    {
        lock (_gate)
            WriteAll();
    }

    /// <summary>Forgets what these batches have of this code in some seeds.</summary>
    public void Forget(IReadOnlyList<Batch> batches, SeedRange seeds)
    {
        var keys = batches.Select(batch => batch.Key).ToHashSet(StringComparer.Ordinal);
        lock (_gate)
        {
            _runs.RemoveAll(run => SourcesOf(run) == _sources && keys.Contains(run.Batch) && run.Seed >= seeds.First && run.Seed <= seeds.Last);
            WriteAll();
        }
    }

    /// <summary>Forgets the adopted runs of a batch, and keeps those that this code made. What was adopted without a look, since nothing seemed changed, waits for one again.</summary>
    public void Withdraw(string batchKey)
    {
        lock (_gate)
        {
            _runs.RemoveAll(run => SourcesOf(run) == _sources && run.Batch == batchKey && run.RanUnder is not null);
            foreach (var carried in _carried.FindAll(it => it.To == _sources && it.Reran == _sources))
            {
                GiveBack(carried.Unsampled, carried.Carried);
                _carried[_carried.IndexOf(carried)] = carried with { Unsampled = [], Changed = [.. (carried.Changed ?? []).Union([batchKey])] };
            }
            WriteAll();
        }
    }

    /// <summary>Makes former runs runs of this code, and forgets those of scenarios that have changed. What nobody had time to look at waits on.</summary>
    public void Adopt(CarryOver carried, IReadOnlyList<SavedRun> runs)
    {
        lock (_gate)
        {
            var settled = runs.Select(run => run.Batch).Concat(carried.Changed ?? []).ToHashSet(StringComparer.Ordinal);
            var own = _runs.FindAll(run => SourcesOf(run) == _sources);
            _runs.RemoveAll(run => SourcesOf(run) == _sources || (SourcesOf(run) == carried.Carried && settled.Contains(run.Batch)));
            // This code is the latest, so its runs stand last; and of these last what ran under it itself, which counts for more.
            _runs.AddRange(runs.Select(run => run with { Code = run.Code.Replace(carried.Carried, _sources, StringComparison.Ordinal), RanUnder = run.RanUnder ?? carried.Carried }));
            _runs.AddRange(own);
            // What the former rested on, this rests on too; and what has changed since the former, has since those before it.
            foreach (var before in _carried.FindAll(it => it.To == carried.Carried && !_carried.Exists(other => other.To == _sources && other.Carried == it.Carried)))
                _carried.Add(before with { To = _sources, Changed = [.. (before.Changed ?? []).Union(carried.Changed ?? [])] });
            _carried.Add(carried);
            Tidy();
            WriteAll();
        }
    }

    private void GiveBack(IReadOnlyList<string> batchKeys, string former)
    {
        for (var i = 0; i < _runs.Count; i++)
        {
            if (_runs[i] is { RanUnder: not null } run && SourcesOf(run) == _sources && batchKeys.Contains(run.Batch))
                _runs[i] = run with { Code = run.Code.Replace(_sources, former, StringComparison.Ordinal) };
        }
    }

    private List<SavedRun> Find(Batch batch, string code)
    {
        lock (_gate)
        {
            var bySeed = new SortedDictionary<ulong, SavedRun>();
            foreach (var run in _runs)
            {
                if (run.Batch == batch.Key && run.Code == code && batch.IsMeasuredBy(run))
                    bySeed[run.Seed] = run;
            }
            return [.. bySeed.Values];
        }
    }

    private static string SourcesOf(SavedRun run) => run.Code.Split('-')[0];

    // An adopted run goes once its seed has truly run; what runs rested on goes with the last of them.
    private void Tidy()
    {
        var own = _runs.Where(run => run.RanUnder is null).Select(run => (run.Code, run.Batch, run.Seed)).ToHashSet();
        _runs.RemoveAll(run => run.RanUnder is not null && own.Contains((run.Code, run.Batch, run.Seed)));
        var former = Former;
        _carried.RemoveAll(it => it.To != _sources && !former.Contains(it.To, StringComparer.Ordinal));
    }

    // Through a file beside it: whoever is killed meanwhile must not lose hours.
    private void WriteAll()
    {
        var beside = _path + ".new";
        File.WriteAllLines(
            beside, _carried.Select(it => JsonSerializer.Serialize(it, JsonSerializerOptions.Web)).Concat(_runs.Select(run => JsonSerializer.Serialize(run, JsonSerializerOptions.Web))));
        File.Move(beside, _path, overwrite: true);
    }

    private void ReadAll(IEnumerable<string> lines)
    {
        foreach (var line in lines)
        {
            if (line.StartsWith(CarryOver.Beginning, StringComparison.Ordinal))
                _carried.AddRange(Read<CarryOver>(line));
            else
                _runs.AddRange(Read<SavedRun>(line));
        }
    }

    // The last line of a bench that was killed may be half a line.
    private static IEnumerable<T> Read<T>(string line) where T : class
    {
        try
        {
            return JsonSerializer.Deserialize<T>(line, JsonSerializerOptions.Web) is { } read ? [read] : [];
        }
        catch (JsonException)
        {
            return [];
        }
    }
}
