using System.Collections.ObjectModel;
using System.Diagnostics.CodeAnalysis;
using System.Security.Cryptography;
using Crux.Khan.Model;
using Crux.Picket;
using Google.Protobuf;

namespace Crux.Placement.Lists;

/// <summary>A statement of a list, joined with the artifact that it runs and with its manifest.</summary>
internal sealed record ListedService
{
    private const int DigestBytes = 16;
    private const int DefaultStopWithinMs = 10_000, DefaultCheckPeriodMs = 5_000;

    private readonly Service _written;
    private readonly InstanceSpec _spec;

    private ListedService(string list, Service written, ListArtifact artifact, ServiceSources sources)
    {
        var manifest = sources.Manifest?.Manifest;
        var binder = new ManifestBinder(written, manifest?.Values ?? ReadOnlyDictionary<string, string>.Empty);
        var mapper = new SpecMapper(binder);
        (List, Artifact, Sources, Statement, _written, _spec) = (list, artifact, sources, binder.BindPlacement(), written, mapper.Map(written.Program, artifact));
        _spec.Secrets.AddRange(mapper.Secrets.Select(name => new SecretUse { Name = name, Reference = manifest?.Secrets.GetValueOrDefault(name) ?? "" }));
        ReadsManifest = binder.Used.Count + mapper.Secrets.Count > 0;
        Problem = binder.Problem ?? _spec.Secrets.Where(secret => secret.Reference.Length == 0)
            .Select(secret => $"'{Name}' reads secret.{secret.Name}, which is not set. Run 'crux secret set {Name} {secret.Name}'").FirstOrDefault();
        Digest = Convert.ToHexStringLower(SHA256.HashData(_spec.ToByteArray()).AsSpan(0, DigestBytes));
    }

    public string List { get; }

    public Service Statement { get; private init; }

    public ListArtifact Artifact { get; }

    public ServiceSources Sources { get; }

    public bool ReadsManifest { get; }

    /// <summary>Why it can't run with these documents, with no full stop; null if it can.</summary>
    public string? Problem { get; private init; }

    public string Name => Statement.Name;

    public string Instance => _spec.Instance;

    /// <summary>
    /// Changes exactly when the running processes must be replaced. It covers only what the list says: defaults are filled in later,
    /// and protobuf leaves out unset fields, so a newer daemon computes the same digest.
    /// </summary>
    public string Digest { get; }

    /// <summary>The statement as <c>crux plan</c> compares it.</summary>
    public IEnumerable<string> Lines => _spec.Artifact.Length == 0 ? Statement.Lines : [.. Statement.Lines, $"# {Instance} is {_spec.Artifact}"];

    /// <summary>The service as its list alone describes it.</summary>
    public static bool TryCreate(string list, Document? document, Service statement, ListArtifact? artifact, [NotNullWhen(true)] out ListedService? service, [NotNullWhen(false)] out string? problem)
    {
        (service, problem) = (null, null);
        if (statement.Program.IsInstalled)
            artifact = new ListArtifact { Instance = statement.Instance?.ToString() ?? $"{statement.Name}_0" };
        if (artifact is null || !InstanceName.TryParse(artifact.Instance, out _, out _) || (statement.Program.Executable ?? artifact.Exec).Length == 0)
        {
            problem = $"'{statement.Name}' on line {statement.Line} has no program: it needs an 'exec' with an absolute path";
            return false;
        }
        service = new ListedService(list, statement, artifact, new ServiceSources(document));
        return true;
    }

    /// <summary>A list's own service with the artifact of an update or a muster record, and with a manifest. Either may be null.</summary>
    public ListedService With(Document? artifact, Document? manifest)
    {
        if (artifact is null && (manifest is null || !ReadsManifest))
            return this;
        var chosen = artifact switch
        {
            null => Artifact,
            { Published: { } record } => _written.Program.Update.Follows ? ListFormat.ArtifactOf(record) : null,
            { Update: { } update } when update.List == Sources.List?.Hash && !_written.Program.IsInstalled => update.Artifact,
            _ => null,
        };
        return chosen is null || InstanceStates.ApiOf(chosen.Instance) != Name
            ? this with { Problem = $"the list '{List}' runs an installed program as '{Name}', or has changed meanwhile. Change it with 'crux apply'" }
            : new ListedService(List, _written, chosen, new ServiceSources(Sources.List, artifact, ReadsManifest ? manifest : null));
    }

    /// <summary>This program with the count and the nodes of another version. An exclusive one keeps its own.</summary>
    public ListedService PlacedAs(ListedService other) => Statement.Program.IsExclusive ? this : this with
    {
        Statement = other.Statement with { Program = Statement.Program, Lines = [other.Statement.Lines[0], .. Statement.Lines.Skip(1)] },
    };

    /// <summary>What picket gets for one instance.</summary>
    public InstanceSpec SpecFor(string id, int index)
    {
        var spec = _spec.Clone();
        (spec.Id, spec.Index) = (id, index);
        if (spec.StopWithinMs == 0)
            spec.StopWithinMs = DefaultStopWithinMs;
        if (spec.Check is { PeriodMs: 0 })
            spec.Check.PeriodMs = DefaultCheckPeriodMs;
        return spec;
    }
}
