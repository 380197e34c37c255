using System.Collections.ObjectModel;
using System.Diagnostics.CodeAnalysis;
using System.Security.Cryptography;
using Crux.Contracts.Files;
using Crux.Contracts.Instances;
using Crux.Documents;
using Crux.Khan;
using Crux.Khan.Model;
using Google.Protobuf;

namespace Crux.Intent.Lists;

/// <summary>A statement of a list, joined with the artifact that it runs and with its manifest.</summary>
public sealed record ListedService
{
    private const int DigestBytes = 16;

    /// <summary>The most other services whose secrets one statement may read. Each version is stored and sent with their manifests.</summary>
    private const int MaxSecretOwners = 8;

    private const int DefaultStopWithinMs = 10_000,
        DefaultCheckPeriodMs = 5_000;

    private readonly Service _written;
    private readonly InstanceSpec _spec;
    private readonly IReadOnlyList<FileTemplate> _templates;
    private readonly ListNetworks _networks;

    private ListedService(
        string list,
        Service written,
        IReadOnlyList<FileTemplate> templates,
        IEnumerable<FolderSpec> folders,
        ListArtifact artifact,
        ServiceSources sources,
        ListNetworks networks
    )
    {
        _networks = networks;
        var manifest = sources.Manifest?.Manifest;
        var binder = new ManifestBinder(written, manifest?.Values ?? ReadOnlyDictionary<string, string>.Empty);
        var mapper = new SpecMapper(binder);
        (List, Artifact, Sources, _written, _templates, _spec) = (
            list,
            artifact,
            sources,
            written,
            templates,
            mapper.Map(written.Program, artifact)
        );
        Statement = binder.BindPlacement() with
        {
            Needs =
            [
                .. ImageRules.NeedsOf(artifact),
                .. NetworkMapper.NeedsOf(written.Program),
                .. ContainerMapper.NeedsOf(_spec),
            ],
        };
        // Part of both digests, so that a changed folder replaces the instances whatever 'on change' says.
        _spec.Folders.AddRange(folders);
        string? withoutFiles = null;
        if (templates.Count > 0 && written.Program.ChangeSignal is { } signal)
        {
            _spec.ChangeSignal = signal;
            withoutFiles = HashWithSecrets();
        }
        mapper.AddFiles(_spec, written.Program, templates);
        var whole = HashWithSecrets();
        (Digest, TemplatesDigest) = withoutFiles is null ? (whole, "") : (withoutFiles, whole);
        var names = new InstanceSpec { Uses = { NetworkMapper.NamesOf(written, networks) } };
        _spec.Uses.AddRange(names.Uses);
        // Also without names: no node is told of an empty digest, so the last name would never be removed.
        NamesDigest = _spec.PrivateNetwork ? HashOf(names) : "";
        _spec.FilesDigest = TemplatesDigest + NamesDigest;
        // After the digest: an image's configuration names their content, however they are compressed.
        _spec.Layers.AddRange(_spec.Image ? artifact.Layers : []);
        // Only the ingress reads those of routes, so they are in no digest, and a change restarts nothing.
        List<string> secrets = [.. mapper.Secrets, .. PasswordSecrets];
        ReadsManifest = binder.Used.Count + secrets.Count > 0;
        SecretOwners =
        [
            .. secrets.Select(name => SecretName.Of(name, Name).Owner).Where(owner => owner != Name).Distinct(),
        ];
        Problem = ImageRules.FindProblem(written, artifact) ?? binder.Problem ?? FindSecretProblem(secrets);

        string HashWithSecrets()
        {
            _spec.Secrets.Clear();
            _spec.Secrets.AddRange(
                mapper.Secrets.Select(name => new SecretUse { Name = name, Reference = ReferenceOf(name) })
            );
            return HashOf(_spec);
        }
    }

    public string List { get; }

    public Service Statement { get; private init; }

    public ListArtifact Artifact { get; }

    public ServiceSources Sources { get; }

    public bool ReadsManifest { get; }

    /// <summary>The full names of the other services whose secrets it reads.</summary>
    public IReadOnlyList<string> SecretOwners { get; }

    /// <summary>The names of the secrets in the <c>password</c> lines of its routes.</summary>
    public IEnumerable<string> PasswordSecrets =>
        _written.Program.Routes.Select(route => route.Options.PasswordSecret).Where(name => name.Length > 0);

    /// <summary>Why it can't run with these documents, with no full stop; null if it can.</summary>
    public string? Problem { get; private init; }

    /// <summary>Its full name.</summary>
    public string Name => Statement.Name;

    public string Horde => HordeNames.HordeOf(Name);

    public string Instance => _spec.Instance;

    /// <summary>
    /// Changes exactly when the running processes must be replaced. It covers only what the list says: defaults are filled in later,
    /// and protobuf leaves out unset fields, so a newer daemon computes the same digest.
    /// </summary>
    public string Digest { get; }

    /// <summary>Changes when running processes must get new files; empty unless the statement has <c>on change signal</c> or <c>ignore</c>.</summary>
    public string TemplatesDigest { get; }

    /// <summary>Changes with its host names for other services; empty unless it has a private network.</summary>
    public string NamesDigest { get; }

    /// <summary><see cref="TemplatesDigest"/>, followed by <see cref="NamesDigest"/>. Both change without a restart.</summary>
    public string FilesDigest => _spec.FilesDigest;

    /// <summary>Identifies the statement and the manifest that this version comes from.</summary>
    public string RequestHash =>
        Sources.List?.Hash
        + Sources.Manifest?.Hash
        + string.Concat(Sources.Shared.Select(it => it.Hash))
        + Sources.Networks?.Hash;

    public bool IsJob => _spec.Job;

    public bool IsImage => _spec.Image;

    /// <summary>The checksums that a node needs to start it.</summary>
    public IEnumerable<string> Checksums => ChecksumsOf(_spec);

    /// <summary>Its folders' archives, and the files of an image that the list names itself. No muster record keeps or releases them.</summary>
    public IEnumerable<Checksum> OwnFiles =>
        (Statement.Program.Image is { Length: > 0 } ? Checksums : ArchivesOf(_spec))
            .Where(sum => Checksum.TryParse(sum, out _, out _))
            .Select(Checksum.Parse);

    /// <summary>The services that it uses or lists without naming their horde.</summary>
    public IEnumerable<string> Called =>
        _spec
            .Uses.Select(use => use.Service)
            .Concat(_spec.Listed)
            .Select(name =>
                Selector.TryParse(name, out var selector, out _)
                    ? selector.Group.Length > 0
                        ? null
                        : selector.Api
                    : name
            )
            .OfType<string>();

    /// <summary>The full names of the services that its templates list, if they are in its horde.</summary>
    public IEnumerable<string> Listed =>
        _spec.Listed.Select(name => HordeNames.Qualify(Horde, Selector.Parse(name).Api));

    /// <summary>The services whose changed addresses replace its instances.</summary>
    public IEnumerable<string> ReplacedAfter => _spec.HasChangeSignal || IsJob ? [] : Listed;

    /// <summary>The statement as <c>crux plan</c> compares it.</summary>
    public IEnumerable<string> Lines =>
        [
            .. Statement.Lines,
            .. Statement
                .Program.NamedVolumes.Select(mount => mount.Volume.Lines)
                .Where(HasSettings)
                .SelectMany(lines => lines),
            .. Checksums.Take(1).Select(sum => $"# {Instance} is {sum}"),
            .. _spec.Files.Select(file => $"# the template of {file.Path} is {HashOf(file)}"),
            .. _spec.Folders.SelectMany(folder => ListedFolders.Describe(folder, HashOf)),
        ];

    public static IEnumerable<string> ChecksumsOf(InstanceSpec spec) =>
        spec.Artifact.Length == 0 ? [] : [spec.Artifact, .. spec.Layers, .. ArchivesOf(spec)];

    /// <summary>The service as its list alone describes it.</summary>
    public static bool TryCreate(
        string list,
        Document? document,
        Service statement,
        ListArtifact? artifact,
        ListBody body,
        ListNetworks networks,
        [NotNullWhen(true)] out ListedService? service,
        [NotNullWhen(false)] out string? problem
    )
    {
        (service, problem) = (null, null);
        if (statement.Program.IsInstalled)
            artifact = new ListArtifact { Instance = statement.Instance?.ToString() ?? $"{statement.Name}_0" };
        if (
            artifact is null
            || !InstanceName.TryParse(artifact.Instance, out _, out _)
            || (statement.Program.Executable ?? artifact.Exec).Length == 0
        )
        {
            problem =
                $"'{statement.Name}' on line {statement.Line} has no program: it needs an 'exec' with an absolute path";
            return false;
        }
        var texts = body.Templates;
        var templates = statement
            .Program.Files.Where(file => file.Text is not null || texts.ContainsKey(file.Source))
            .Select(file => FileTemplate.Of(file, texts.GetValueOrDefault(file.Source, ""), statement))
            .ToList();
        if (templates.Count(template => template.Errors.Count == 0) < statement.Program.Files.Count)
        {
            problem = $"a template of '{statement.Name}' is missing, or this fulcrum finds an error in it";
            return false;
        }
        if (ListedFolders.Read(statement.Program, body) is not { } folders)
        {
            problem = $"a folder of '{statement.Name}' is missing or damaged";
            return false;
        }
        service = new ListedService(
            list,
            statement,
            templates,
            folders,
            artifact,
            new ServiceSources(document),
            networks
        );
        return true;
    }

    /// <summary>The service of a table with the names that its list's networks give it.</summary>
    /// <param name="networks">It changes nothing if it is null or of another list, or if the service joins no network.</param>
    public ListedService Joined(Document? networks)
    {
        if (_written.Program.Network.Joins.Count == 0 || networks?.Networks is not { } signed || signed.List != List)
            return this;
        var sources = Sources with { Networks = networks };
        return new ListedService(List, _written, _templates, _spec.Folders, Artifact, sources, signed.Networks);
    }

    /// <summary>A list's own service with the artifact of an update or a muster record, and with a manifest. Either may be null.</summary>
    /// <param name="others">Manifests of other services. For each of <see cref="SecretOwners"/> the first counts, if it allows this one.</param>
    public ListedService With(Document? artifact, Document? manifest, IEnumerable<Document?>? others = null)
    {
        List<Document> shared =
        [
            .. SecretOwners
                .Select(owner => others?.FirstOrDefault(document => document?.Manifest?.App == owner))
                .OfType<Document>()
                .Where(document => document.Manifest!.IsSharedWith(Name)),
        ];
        if (artifact is null && (manifest is null || !ReadsManifest) && shared.Count == 0)
            return this;
        var sources = new ServiceSources(Sources.List, artifact, ReadsManifest ? manifest : null)
        {
            Shared = shared,
            Networks = Sources.Networks,
        };
        var chosen = artifact switch
        {
            null => Artifact,
            { Published: { } record } => _written.Program.Update.Follows
                ? ListFormat.Qualify(Horde, ListFormat.ArtifactOf(record))
                : null,
            { Update: { } update } when update.List == Sources.List?.Hash && !_written.Program.IsInstalled =>
                update.Artifact,
            _ => null,
        };
        return chosen is null || ServiceNames.ApiOf(chosen.Instance) != Name
            ? this with
            {
                Problem =
                    $"the list '{List}' runs an installed program as '{Name}', or has changed meanwhile. Change it with 'crux apply'",
            }
            : new ListedService(List, _written, _templates, _spec.Folders, chosen, sources, _networks);
    }

    /// <summary>The same with the manifests that it needs of these, which are by service.</summary>
    public ListedService WithPresent(Document? artifact, IReadOnlyDictionary<string, Document> manifests) =>
        With(
            artifact,
            manifests.GetValueOrDefault(Name),
            SecretOwners.Select(owner => manifests.GetValueOrDefault(owner))
        );

    /// <summary>This program with the count and the nodes of another version. An exclusive one and a sidecar keep their own.</summary>
    public ListedService PlacedAs(ListedService other)
    {
        if (Statement.Program.IsExclusive || (Statement.Program.Beside ?? other.Statement.Program.Beside) is not null)
            return this;
        var program = Statement.Program with { Load = other.Statement.Program.Load };
        string[] lines = [other.Statement.Lines[0], .. Statement.Lines.Skip(1)];
        return this with
        {
            Statement = other.Statement with { Program = program, Needs = Statement.Needs, Lines = lines },
        };
    }

    /// <summary>Whether this version may run with a count that was checked only for another.</summary>
    public bool TakesCount(int count)
    {
        var hasOneWriter = _written.IsSingle && Statement is { IsSingle: true, Program.HasStorage: true };
        return Statement is { On: null, Program.Beside: null }
            && (count <= 1 || !(hasOneWriter || Statement.Program.IsExclusive));
    }

    /// <summary>This version with a fixed count, if it takes that.</summary>
    public ListedService WithCount(int count) =>
        TakesCount(count) ? this with { Statement = KhanEditor.WithCount(Statement, count) } : this;

    /// <summary>The reference of a secret, by what follows <c>secret.</c> in its name; empty if it is not set.</summary>
    public string ReferenceOf(string secret)
    {
        var (owner, key) = SecretName.Of(secret, Name);
        return ManifestOf(owner)?.Secrets.GetValueOrDefault(key) ?? "";
    }

    /// <summary>What picket gets for one instance.</summary>
    public InstanceSpec SpecFor(string id, int index)
    {
        var spec = _spec.Clone();
        (spec.Id, spec.Index) = (id, index);
        spec.After.AddRange(Statement.After.Select(it => it.Service));
        spec.PerNode = Statement.On is not null && !IsJob;
        spec.StopFirst = Statement.StopsFirst;
        RestartMapper.AddForInstance(spec, Statement.Program);
        if (spec.StopWithinMs == 0)
            spec.StopWithinMs = DefaultStopWithinMs;
        // Without this, an instance with a volume would not wait for a slow request that came as it fell asleep.
        if (Statement.Sleeps && !spec.HasDrainWithinMs)
            spec.DrainWithinMs = spec.StopWithinMs;
        if (Statement.FollowsLoad && Statement.Program.Routes.Count > 0)
            AddRouteCheck(spec);
        if (spec.Check is { PeriodMs: 0 })
            spec.Check.PeriodMs = DefaultCheckPeriodMs;
        return spec;
    }

    private void AddRouteCheck(InstanceSpec spec)
    {
        // Without a check it would serve after one second, however much sooner or later it listens.
        if (Statement.Program.Container.HasImageCheck is not null)
            return;
        var named = Statement.Program.Routes[0].Port;
        if (spec.Ports.FirstOrDefault(it => !it.Udp && (named.Length == 0 || it.Name == named)) is { } port)
            spec.Check ??= new() { Kind = CheckKind.Tcp, Port = port.Name };
    }

    // "volume NAME" alone says no more than the 'mount' line.
    private static bool HasSettings(IReadOnlyList<string> volume) => volume.Count > 1 || volume[0].Count(' ') > 1;

    private static IEnumerable<string> ArchivesOf(InstanceSpec spec) => spec.ArchivedFolders.Select(it => it.Archive);

    private static string HashOf(IMessage message) =>
        Convert.ToHexStringLower(SHA256.HashData(message.ToByteArray()).AsSpan(0, DigestBytes));

    private Manifest? ManifestOf(string owner) =>
        owner == Name
            ? Sources.Manifest?.Manifest
            : Sources.Shared.Select(it => it.Manifest).FirstOrDefault(it => it!.App == owner);

    private string? FindSecretProblem(List<string> secrets)
    {
        if (SecretOwners.Count > MaxSecretOwners)
            return $"'{Name}' reads the secrets of more than {MaxSecretOwners} other services. Give it some of them as its own";
        if (secrets.Find(secret => ReferenceOf(secret).Length == 0) is not { } missing)
            return null;
        var (owner, key) = SecretName.Of(missing, Name);
        return owner != Name && ManifestOf(owner) is null
            ? $"'{Name}' reads secret.{missing} without permission. Run 'crux secret allow {owner} --service {Name}'"
            : $"'{Name}' reads secret.{missing}, which is not set. Run 'crux secret set {owner} {key}'";
    }
}
