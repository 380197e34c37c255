using System.Text.RegularExpressions;
using Crux.Operations.Settings;

namespace Crux.Operations.Registries;

/// <summary>The settings that skopeo, buildah and podman share: containers-registries.conf(5). It does no IO.</summary>
public sealed class RegistriesConf
{
    private const string Search = "unqualified-search-registries";

    private readonly string _main;
    private readonly Dictionary<string, RegistryRule> _rules = [];
    private readonly Dictionary<string, string> _aliases = [];
    private readonly bool _hasOldFormat;
    private readonly bool _dropInSearchesElsewhere;

    /// <param name="dropIns">The texts of the files in registries.conf.d. A later one overrides the earlier ones.</param>
    /// <exception cref="SettingsException">One of the texts is no TOML.</exception>
    public RegistriesConf(string main, params IEnumerable<string> dropIns)
    {
        _main = main;
        var settings = TomlSettings.Read(main);
        _hasOldFormat = settings.Exists(it => it.Key.StartsWith("registries:", StringComparison.Ordinal));
        AddOldRules(settings, "registries:insecure:registries", "insecure");
        AddOldRules(settings, "registries:block:registries", "blocked");
        Add(settings);
        foreach (var dropIn in dropIns.Select(TomlSettings.Read))
        {
            Add(dropIn);
            if (dropIn.Exists(it => it.Key.StartsWith(Search, StringComparison.Ordinal)))
                _dropInSearchesElsewhere = Below(dropIn, Search).Values.ToList() is not [ImageReference.DockerHub];
        }
    }

    /// <summary>The places to ask about a tag, in order; the registry itself is the last.</summary>
    public List<ImageSource> SourcesOf(ImageReference tag)
    {
        var rule = _rules.Values.Where(it => it.FindRest(tag) is not null).MaxBy(it => it.Prefix.Length);
        var sources = rule?.SourcesOf(tag) ?? [new(tag, IsInsecure: false)];
        // As with Docker, a registry on this machine may speak plain HTTP.
        return
        [
            .. sources.Select(it => tag.IsOnLoopback && it.Reference.IsOnLoopback ? it with { IsInsecure = true } : it),
        ];
    }

    /// <summary>The main file, with docker.io as the only registry for short names. All else stays as it is written.</summary>
    public string WithDockerHubSearch()
    {
        var text = Regex.Replace(_main, @"(?m)(^\s*|\s)#[^""'\n]*$|^\s*#.*$", "");
        // The two formats can't be mixed.
        return _hasOldFormat
            ? Regex.Replace(text, @"\[registries\.search\]\s*(registries\s*=\s*\[[^\]]*\])?", "")
                + "\n[registries.search]\nregistries = ['docker.io']\n"
            : $"{Search} = ['docker.io']\n" + Regex.Replace(text, $@"[""']?{Search}[""']?\s*=\s*\[[^\]]*\]", "");
    }

    /// <summary>Whether an alias or a drop-in leads a short name away from docker.io, in spite of <see cref="WithDockerHubSearch"/>.</summary>
    public bool Diverts(string shortName)
    {
        var name = shortName.Split('@', ':')[0];
        return _aliases.GetValueOrDefault(name) is { Length: > 0 } alias
            ? ImageReference.Read(alias) != ImageReference.Read(name)
            : _dropInSearchesElsewhere;
    }

    private static Dictionary<string, string> Below(IEnumerable<Setting> settings, string table) =>
        settings
            .Where(it => it.Key.StartsWith($"{table}:", StringComparison.Ordinal))
            .DistinctBy(it => it.Key)
            .ToDictionary(it => it.Key[(table.Length + 1)..], it => it.Value);

    private void Add(List<Setting> settings)
    {
        for (var index = 0; Below(settings, $"registry:{index}") is { Count: > 0 } values; index++)
            Add(new RegistryRule(values));
        foreach (var (name, target) in Below(settings, "aliases"))
            _aliases[name] = target;
    }

    private void AddOldRules(List<Setting> settings, string list, string flag)
    {
        foreach (var location in Below(settings, list).Values)
            Add(new RegistryRule(new Dictionary<string, string> { ["location"] = location, [flag] = "true" }));
    }

    private void Add(RegistryRule rule) => _rules[rule.Prefix] = rule;
}
