using System.Collections.Concurrent;
using System.ComponentModel;
using System.Runtime.InteropServices;
using Crux.Begat.Rules;
using Crux.Begat.Storage;
using Crux.Linux;

namespace Crux.Begat;

/// <summary>
/// Runs one build. A step's key is the hash of its recipe and of its inputs' digests, and a known key gives the digests of its outputs without any file.
/// So an output is fetched or made again only if it is a target, is wrong, or is read by a recipe that runs.
/// </summary>
public sealed class Builder
{
    private readonly BuildGraph _graph;
    private readonly Workspace _files;
    private readonly LocalCache _cache;
    private readonly BuildOptions _options;
    private readonly SemaphoreSlim _jobs;
    private readonly CancellationToken _cancel;
    private readonly KeyWriter _keys;
    private readonly ConcurrentDictionary<string, string> _digests,
        _tools = new();
    private readonly ConcurrentDictionary<BuildStep, StepResult> _results;
    private readonly ConcurrentDictionary<BuildStep, Lazy<Task<bool>>> _obtained = new();
    private volatile bool _hasFailed;

    private Builder(
        BuildGraph graph,
        Workspace files,
        LocalCache cache,
        BuildOptions options,
        SemaphoreSlim jobs,
        KeyWriter keys,
        CancellationToken cancel
    )
    {
        (_graph, _files, _cache, _options, _jobs, _keys, _cancel) = (graph, files, cache, options, jobs, keys, cancel);
        _digests = new(options.Jobs, 2 * graph.Steps.Count);
        _results = new(options.Jobs, graph.Steps.Count);
    }

    /// <summary>Returns one result for each step. After a failure no further recipe starts.</summary>
    public static async Task<List<StepResult>> RunAsync(
        BuildGraph graph,
        Workspace files,
        BuildOptions options,
        CancellationToken cancellationToken
    )
    {
        using var jobs = new SemaphoreSlim(options.Jobs);
        using var keys = new KeyWriter();
        var builder = new Builder(graph, files, await files.OpenCacheAsync(), options, jobs, keys, cancellationToken);
        var tasks = new Dictionary<BuildStep, Task<bool>>(graph.Steps.Count);
        Converter<BuildStep, Task<bool>> taskOf = producer => tasks[producer];
        foreach (var step in graph.Steps)
        {
            var before = builder.ProducersOf(step).ConvertAll(taskOf);
            tasks[step] = builder.GuardAsync(step, () => builder.EvaluateAsync(step, before));
        }
        await Task.WhenAll(tasks.Values);
        builder._cache.Trim();
        return [.. graph.Steps.Select(step => builder._results[step])];
    }

    private List<BuildStep> ProducersOf(BuildStep step)
    {
        var producers = new List<BuildStep>();
        for (var index = 0; index < step.Inputs.Count; index++)
        {
            if (_graph.ProducerOf(step.Inputs[index]) is { } producer)
                producers.Add(producer);
        }
        return producers.Count > 1 ? [.. producers.Distinct()] : producers;
    }

    // Each of the methods below returns whether the digests of the step's outputs are known.
    private async Task<bool> EvaluateAsync(BuildStep step, List<Task<bool>> before)
    {
        if (before.Count > 0 && Array.IndexOf(await Task.WhenAll(before), false) is >= 0 and var unknown)
            return End(step, StepState.Skipped, $"it depends on {ProducersOf(step)[unknown].Name}");
        _cancel.ThrowIfCancellationRequested();
        var wanted = Describe(step);
        var (same, last) = _cache.Find(wanted);
        if (
            (same?.Outputs ?? _options.Shared?.Find(wanted.Key)) is not { } outputs
            || outputs.Length != step.Outputs.Count
        )
            return await (_obtained[step] = new(() => ExecuteAsync(step, wanted.ExplainAgainst(last)))).Value;
        var (wrong, isMissing) = (new List<string>(), false);
        for (var index = 0; index < outputs.Length; index++)
        {
            var name = step.Outputs[index];
            var digest = outputs[index];
            var present = await _files.DigestOfAsync(name, _cancel);
            (_digests[name], isMissing) = (digest, isMissing || present is null);
            if (present != digest && (present is not null || _graph.Goals.Contains(step) || step.PublishAs is not null))
                wrong.Add(name);
            else if (present == digest && !_options.IsDryRun)
                _cache.Claim(name);
        }
        if (wrong.Count > 0)
        {
            DemandOwnFolders(wrong);
            if (!await ObtainAsync(step))
                return false;
        }
        if (_results.ContainsKey(step))
            return true;
        if (!_options.IsDryRun)
        {
            foreach (var name in wrong)
                _files.Install(name, _digests[name], _cache);
            if (last?.Key != wanted.Key)
                _cache.Add(wanted with { Outputs = outputs });
            await ShareAsync(wanted.Key, outputs, isNew: false);
        }
        return wrong.Count == 0
            ? End(step, StepState.Current, isMissing ? "it is missing, and its checksum is known" : "nothing changed")
            : End(
                step,
                StepState.Fetched,
                last?.Key == wanted.Key ? $"{wrong[0]} was deleted or edited" : wanted.ExplainAgainst(last)
            );
    }

    // Brings the outputs of an evaluated step into the local cache.
    private Task<bool> ObtainAsync(BuildStep step) =>
        _obtained
            .GetOrAdd(step, _ => new(() => GuardAsync(step, async () =>
                    {
                        await Task.Yield();
                        foreach (var name in step.Outputs.Where(name => !_cache.Holds(_digests[name])))
                        {
                            if (await _files.DigestOfAsync(name, _cancel) == _digests[name])
                                await _cache.StoreAsync(_files.PathOf(name), _cancel);
                            else if (_options.IsDryRun && _options.Shared?.Find(Describe(step).Key) is not null)
                                continue;
                            else if (_options is { IsDryRun: false, Shared: { } shared })
                                await shared.FetchAsync(_digests[name], _cache.PathOf(_digests[name]), _cancel);
                            if (!_cache.Holds(_digests[name]))
                                return await ExecuteAsync(step, $"{name} is needed, and is in no cache");
                        }
                        return true;
                    })))
            .Value;

    private async Task<bool> ExecuteAsync(BuildStep step, string reason)
    {
        var hasInputs = (await Task.WhenAll(ProducersOf(step).Select(ObtainAsync))).All(found => found);
        // Described again, because an input that had to be made again may differ.
        var wanted = Describe(step);
        DemandOwnFolders(step.Outputs);
        if (_options.IsDryRun)
            return End(step, StepState.Built, reason);
        var (exitCode, printed, folder, outputs) = (0, "", "", new string[step.Outputs.Count]);
        await _jobs.WaitAsync(_cancel).ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        try
        {
            if (_hasFailed || !hasInputs)
                return End(step, StepState.Skipped, "another recipe failed");
            var work = Path.Combine(folder = _files.CreateScratch(), "work");
            Stage(step, work);
            (exitCode, printed) = await _options.RunAsync(step, folder, _cancel);
            var absent = step.Outputs.FirstOrDefault(name =>
                name.EndsWith('/')
                    ? !Directory.Exists(Path.Combine(work, name))
                    : FileStamp.Of(Path.Combine(work, name)) is null
            );
            if (exitCode != 0 || absent is not null)
                return End(
                    step,
                    StepState.Failed,
                    $"the recipe on line {step.Rule.At.Line} {(exitCode != 0 ? $"exited with {exitCode}" : $"did not write {absent} (a folder's name ends with /)")}",
                    printed
                );
            foreach (var (index, name) in step.Outputs.Index())
                _digests[name] = outputs[index] = await _cache.StoreAsync(Path.Combine(work, name), _cancel);
        }
        finally
        {
            _jobs.Release();
            if (folder.Length > 0)
                Workspace.Delete(folder);
        }
        _cache.Add(wanted with { Outputs = outputs });
        foreach (var name in step.Outputs)
            _files.Install(name, _digests[name], _cache);
        await ShareAsync(wanted.Key, outputs, isNew: true);
        return End(step, StepState.Built, reason, printed);
    }

    private void Stage(BuildStep step, string work)
    {
        foreach (var folder in step.Inputs.Concat(step.Outputs).Select(Path.GetDirectoryName).Distinct())
            Directory.CreateDirectory(Path.Combine(work, folder!));
        foreach (var name in step.Inputs)
        {
            if (_graph.ProducerOf(name) is not null)
            {
                _cache.CopyTo(_digests[name], Path.Combine(work, name));
                continue;
            }
            File.Copy(_files.PathOf(name), Path.Combine(work, name));
            if (_files.DigestOfFile(name) != _digests[name])
                throw new BuildException($"{name} changed during the build. Run it again");
        }
    }

    private BuildRecord Describe(BuildStep step)
    {
        var inputs = new string[2 * step.Inputs.Count];
        for (var index = 0; index < step.Inputs.Count; index++)
        {
            inputs[2 * index] = step.Inputs[index];
            inputs[(2 * index) + 1] = _digests.GetOrAdd(step.Inputs[index], DigestOfSource, _files);
        }
        var rule = step.Rule;
        var tools = rule.Tools.Count == 0 ? [] : DigestsOfTools(rule);
        lock (_keys)
        {
            _keys.Add(
                $"begat 1 {(int)RuntimeInformation.OSArchitecture} {rule.HasNetwork} {step.Arguments.Count} {step.Outputs.Count} {inputs.Length}"
            );
            _keys.Add(step.Script);
            _keys.AddAll(step.Arguments);
            _keys.AddAll(step.Outputs);
            _keys.AddAll(inputs);
            if (rule.Environment.Count > 0)
                _keys.AddAll([.. rule.Environment.Select(it => $"{it.Key}={it.Value}")]);
            _keys.AddAll(rule.Passed);
            _keys.AddAll(tools);
            return new BuildRecord(step.Name, _keys.Finish(), [], inputs);
        }
    }

    private static string DigestOfSource(string name, Workspace files) =>
        files.DigestOfFile(name) ?? throw new BuildException($"{name} was deleted during the build");

    private string[] DigestsOfTools(Rule rule) =>
        [
            .. rule.Tools.Select(tool =>
                _tools.GetOrAdd($"{rule.SearchPath}\0{tool}", _ =>
                    _files.DigestOfFile(
                        _files.FindTool(tool, rule.SearchPath)
                            ?? throw new BuildException($"the tool '{tool}' is not on PATH. Install it")
                    )!
                )
            ),
        ];

    // A folder is replaced as a whole, so a mistyped output could delete sources.
    private void DemandOwnFolders(IEnumerable<string> names)
    {
        foreach (var name in names.Where(name => name.EndsWith('/') && !_cache.Owns(name)))
        {
            if (
                _files.Exists(name[..^1])
                || (
                    Directory.Exists(_files.PathOf(name))
                    && Directory.EnumerateFileSystemEntries(_files.PathOf(name)).Any()
                )
            )
                throw new BuildException(
                    $"it would replace {name[..^1]}, which is not a folder that begat has built. Remove it, or choose another name"
                );
        }
    }

    private Task ShareAsync(string key, string[] outputs, bool isNew) =>
        _options.Shared is { } shared
        && (isNew || (shared.Find(key) is null && Array.TrueForAll(outputs, _cache.Holds)))
            ? shared.StoreAsync(key, outputs, _cache.PathOf, _cancel)
            : Task.CompletedTask;

    private async Task<bool> GuardAsync(BuildStep step, Func<Task<bool>> work)
    {
        try
        {
            return await work();
        }
        catch (Exception problem)
            when (problem
                    is BuildException
                        or IOException
                        or UnauthorizedAccessException
                        or InvalidDataException
                        or Win32Exception
            )
        {
            return End(step, StepState.Failed, problem.Message.TrimEnd('.'));
        }
    }

    private bool End(BuildStep step, StepState state, string reason, string output = "")
    {
        if (state == StepState.Failed)
            _hasFailed = true;
        var result = _results[step] = new StepResult(step, state, reason, output);
        _options.Report?.Invoke(result);
        return state is StepState.Current or StepState.Fetched || (state == StepState.Built && !_options.IsDryRun);
    }
}
