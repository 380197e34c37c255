using Crux.Compose.Reading;
using Crux.Contracts.Instances;
using Crux.Khan;

namespace Crux.Compose.Translating;

/// <summary>Translates <c>volumes</c> and <c>volumes_from</c> into volumes, shipped files, and mounts of the node.</summary>
/// <param name="ofProject">What the project says about the copies of all its volumes; null if nothing.</param>
internal sealed class StorageTranslator(
    ComposeProject project,
    IProjectFiles files,
    IReadOnlyDictionary<string, Statement> statements,
    CopyWords? ofProject
)
{
    /// <summary>A project with more entries is refused. No list could hold their lines.</summary>
    private const int MaxUses = 10_000;

    private readonly List<VolumeUse> _uses = [];
    private readonly HashSet<(Statement Borrower, Statement Lender)> _loans = [];
    private readonly ShippedFiles _shipped = new(project, files);
    private readonly KeptStorage _kept = new(project, statements.Values.Select(statement => statement.Api).ToHashSet());

    /// <summary>After <see cref="Decide"/>: the entries that become a volume of each instance.</summary>
    public List<VolumeUse> Volumes => _uses.FindAll(use => use is { Volume: not null, IsOfList: false });

    /// <summary>After <see cref="Decide"/>: the <c>volume</c> statements of the list, line by line.</summary>
    public IEnumerable<(string Code, Place Place)> Declarations => Lines.Declare(_uses, Copies);

    public VolumeNames VolumeNames => field ??= new(project, _kept);

    private VolumeLines Lines => new(project, _kept);

    private VolumeCopies Copies => field ??= new(_uses, ofProject);

    private ProjectPaths Paths => field ??= new(project, _shipped, _kept, _uses);

    public void Read(Statement statement) => statement.WithEach("volumes", entry =>
        {
            var target = (
                entry.Take("target")
                ?? throw entry.Wrong("volumes", "a list of SOURCE:TARGET, or of maps with 'target'")
            ).AsPlain("volumes");
            if (target is [_, ':', ..] || entry["source"]?.Written is [_, ':', ..])
                throw new ComposeException(
                    entry.Place,
                    "invalid volume",
                    "A single letter reads as a drive of Windows. Use a longer name, or a path of Linux."
                );
            if (target is not ['/', ..])
                statement.Note(
                    entry,
                    "relative target",
                    $"'{target}' is no absolute path, so the mount is at '/{target}'. If that is a typo, write SOURCE:/PATH."
                );
            target = $"/{string.Join('/', target.Split('/').Where(part => part is not ("" or ".")))}";
            var source = entry.Take("source") is { Text.Length: > 0 } given ? given : null;
            var use = new VolumeUse(
                statement,
                entry,
                source is null ? "" : source.AsPlain("volumes"),
                target,
                entry.Take("read_only")?.AsFlag("read_only") is true
            );
            if (entry["x-crux"] is { Text: { } words } item && CopyWords.Begin(words))
                use = use with { Options = new() { Copies = CopyWords.Read(item) } };
            var isFilled = entry.Take("volume")?.Take("nocopy")?.AsFlag("nocopy") is not true;
            entry.Take("bind");
            DemandRoom(entry);
            _uses.Add(
                (entry.Take("type")?.Text, source) switch
                {
                    ("tmpfs", _) => use with { Source = "" },
                    ("bind", not null) => use with { Relative = Paths.FindOwnName(use, source) },
                    ("volume", null) => use with
                    {
                        Source = $"{statement.Name}:{target}",
                        IsAnonymous = true,
                        IsFilled = isFilled,
                    },
                    ("volume", _) => Named(use with { IsFilled = isFilled }),
                    _ => throw entry.Wrong("type", "volume, tmpfs, or bind with a 'source'"),
                }
            );
        });

    /// <summary>Chooses what becomes a volume. Call it once all services are read.</summary>
    public void Decide()
    {
        foreach (var statement in statements.Values)
            statement.WithEach("volumes_from", item => Borrow(statement, item));
        KeepMounts();
        var nested = NestedPaths.Among(
            _uses.Where(use => use.Source.Length > 0 && !Paths.StaysEmpty(use)).Select(use => use.Source)
        );
        var names = new HashSet<string>();
        // Named volumes first, so that they keep their names.
        foreach (
            var uses in _uses
                .Where(use => use.Source.Length > 0)
                .GroupBy(use => use.Source)
                .OrderBy(uses => uses.Key[0] == '/' || uses.First().IsAnonymous)
        )
        {
            var first = uses.First();
            var written =
                first.Relative is null ? uses.Key
                : first.Relative is ['~', '/', '.', .. var inHome] ? inHome
                : Path.GetRelativePath(project.Folder, uses.Key);
            var name = first.HasExactName ? uses.Key : Names.OfVolume(written);
            name = names.Contains(name) ? $"{name}-{Names.HashOf(written)}" : name;
            if (uses.Key[0] == '/' && !IsVolume([.. uses], name, overlaps: nested.Contains(uses.Key)))
                continue;
            if (first.IsExternal)
                CheckExternal(first, name);
            names.Add(name);
            var isOfList = Lines.AreOfList([.. uses], name);
            foreach (var use in uses)
            {
                use.Volume = name;
                use.IsOfList = isOfList;
            }
        }
    }

    /// <summary>Gives each path an anonymous volume, as Compose does. Not to a job, which would then wait for a node that has died.</summary>
    public void AddImageVolumes(Statement statement, IEnumerable<string> paths)
    {
        if (statement.IsJob)
            return;
        foreach (
            var path in paths
                .Where(path => path is ['/', _, ..] && !path.Contains('$', StringComparison.Ordinal))
                .Order(StringComparer.Ordinal)
        )
        {
            var source = $"{statement.Name}:{path}";
            var name = Names.OfVolume(source);
            name = _uses.Exists(use => use.Volume == name) ? $"{name}-{Names.HashOf(source)}" : name;
            var use = new VolumeUse(statement, statement.Service, source, path, IsReadOnly: false)
            {
                IsAnonymous = true,
                IsFilled = true,
                Volume = name,
            };
            use.IsOfList = Lines.AreOfList([use], name);
            _uses.Add(use);
        }
    }

    public void Translate(Statement statement)
    {
        var own = _uses.FindAll(use => use.Service == statement);
        foreach (var use in own)
            statement.Try(() => Translate(use, own));
        var kept = _uses.Where(use =>
            use is { Volume: not null, IsOfList: false }
            && use.Service.Main == statement
            && !own.Exists(it => it.Volume == use.Volume)
        );
        foreach (var use in kept.DistinctBy(use => use.Volume))
            statement.Add(use.At, $"volume {use.Volume}{Copies.SuffixOf(use.Volume!)}", $"kept for {use.Service.Name}");
    }

    private void Absolute(VolumeUse use)
    {
        var (statement, source) = (use.Service, use.Source);
        if (Path.GetFileName(source) is "docker.sock" or "podman.sock" or "containerd.sock")
            throw DockerSocket.Refusal(statement, use.At, statements.Values, project.File);
        if (ConsentRules.IsTimeZone(source))
            statement.Add(use.At, $"timezone {KhanText.Quote(source)} at {KhanText.Quote(use.Target)}");
        else if (source is "/dev" || (source is "/" && !use.IsReadOnly))
            throw new ComposeException(
                use.At.Place,
                "whole machine",
                $"A container can't mount all of {source}. Name the paths below it that the program needs{(source is "/" ? ", or add :ro" : "")}."
            );
        else if (
            source.StartsWith("/dev/", StringComparison.Ordinal)
            && !$"{source}/".StartsWith("/dev/shm/", StringComparison.Ordinal)
        )
            ContainerTranslator.Device(statement, use.At, source, use.Target, isRestricted: use.IsReadOnly);
        else
            Mount(use);
    }

    private static void Mount(VolumeUse use)
    {
        var (path, access) = (KhanText.Quote(use.Source), use.IsReadOnly ? " read-only" : "");
        ContainerTranslator.AskConsent(use.Service, use.At, $"mount {path}{access}");
        // The usual way to run node-exporter has it.
        if (use.IsReadOnly && use.At["bind"]?["propagation"] is { Text: "rslave" or "slave" })
        {
            use.At["bind"]!.Take("propagation");
            use.Service.Note(
                use.At,
                "propagation",
                $"What the node mounts below {use.Source} later appears only after a restart."
            );
        }
        var handling = ShippedFiles.ChoiceOf(use) switch
        {
            "shared" => " shared",
            "no-snapshot" => " snapshot never",
            // A folder of the project holds its data. An absolute path may be terabytes of films, or a socket.
            var choice when !use.IsReadOnly && (choice == "snapshot" || use.Relative is not null) => " snapshot",
            _ => "",
        };
        use.Service.Add(use.At, $"mount {path} at {KhanText.Quote(use.Target)}{access}{handling}");
    }

    private void DemandRoom(Node entry)
    {
        if (_uses.Count >= MaxUses)
            throw ComposeException.TooLarge(
                entry.Place,
                $"A project has at most {MaxUses} volumes and mounts. Split it."
            );
    }

    private void Translate(VolumeUse use, List<VolumeUse> own)
    {
        if (use is { Volume: null, Options.Copies: { SizeBytes: > 0 } copies })
            throw new ComposeException(
                copies.Place,
                "copies",
                $"Only a volume can have two copies, and {use.Target} does not become one. Declare a volume for it below the top-level 'volumes:'."
            );
        if (use.Volume is not null)
        {
            VolumeLines.Add(use, own, Copies);
        }
        else if (use.Source.Length == 0)
        {
            TmpfsTranslator.Translate(use);
        }
        else if (use.Relative is null || use.Source == "/" || use.IsKeptMount)
        {
            Absolute(use);
        }
        else if (IsLost(use))
        {
            var advice = "Restore it, as from a checkout that has it, or remove the entry.";
            throw new ComposeException(
                use.At.Place,
                "files are missing",
                $"{use.Relative} has no files here, and the service has them now. {advice}"
            );
        }
        else
        {
            if (Paths.TryShip(use, own) is not { } reason)
                return;
            use.Service.Todo(
                use.At,
                files.Find(use.Source) is null ? "bind is missing" : "bind as mount",
                $"{use.Relative} {reason}, so it is mounted from the node, which must have it."
            );
            Mount(use);
        }
    }

    private bool IsLost(VolumeUse use) =>
        _kept.WasShipped(use) && (files.Find(use.Source) is null || _shipped.IsEmptyFolder(use));

    // What a service has, it keeps.
    private void KeepMounts()
    {
        var sources = _uses.Select(use => use.Source).Where(source => source is ['/', ..]).ToHashSet();
        var relative = _uses
            .Index()
            .Where(it => it.Item.Relative is not null && ShippedFiles.ChoiceOf(it.Item) is not ("volume" or "files"));
        foreach (var (index, use) in relative.ToList())
        {
            if (_kept.FindMount(use.Source, sources) is not { } kept)
                continue;
            // This machine need not be the node, so only the operator can say that the folder has moved.
            var mayHaveMoved =
                files.Find(kept) is null && files.Find(use.Source) is not null && !_shipped.IsEmptyFolder(use);
            var source = mayHaveMoved && project.Stored is { MaySwitch: true } ? use.Source : kept;
            _uses[index] = use with { Source = source, IsKeptMount = true };
            var advice = mayHaveMoved
                ? "If that folder was moved here, add --switch-volumes."
                : "For another folder, write its absolute path.";
            if (source != use.Source)
                use.Service.Note(
                    use.At,
                    "kept mount",
                    $"{use.Relative} stays {kept}, where the service has kept its data. {advice}"
                );
        }
    }

    private void CheckExternal(VolumeUse use, string name)
    {
        const string Advice =
            "To use Docker's data, stop its containers and mount its absolute path. To start with an empty volume, remove 'external'.";
        if (_kept.Lacks(name))
            use.Service.Refuse(
                use.At,
                "external volume",
                $"The volume '{use.Source}' is external, and the flock has none of that name. {Advice}"
            );
        else if (project.Stored is null)
            use.Service.Todo(
                use.At,
                "external volume",
                $"The volume '{use.Source}' is external, so the flock must have it. {Advice}"
            );
    }

    // A folder that is missing or empty has nothing to lose.
    private bool IsVolume(List<VolumeUse> uses, string name, bool overlaps)
    {
        if (uses.Select(ShippedFiles.ChoiceOf).FirstOrDefault(choice => choice is not null) is { } chosen)
            return chosen == "volume" || (chosen is "shared" or "no-snapshot" && _kept.HasVolumeOfPath(name));
        if (uses.Exists(use => use.IsKeptMount || IsLost(use)))
            return false;
        if (uses.TrueForAll(use => use.Relative is not null) && _kept.HasVolumeOfPath(name))
            return true;
        return !overlaps
            && uses.TrueForAll(use => use.Relative is not null)
            && uses.Exists(use => !use.IsReadOnly)
            && _shipped.IsEmptyFolder(uses[0]);
    }

    private VolumeUse Named(VolumeUse use)
    {
        var declared = project.Root["volumes"]?.Fields?.GetValueOrDefault(use.Source)
            ?? throw new ComposeException(
                use.At.Place,
                "unknown volume",
                $"The project declares no volume '{use.Source}'. Add it below the top-level 'volumes:', or start a path with ./"
            );
        var own = VolumeOptions.Read(declared["x-crux"]);
        use = use with { Options = own with { Copies = own.Copies ?? use.Options.Copies } };
        var options = declared["driver_opts"];
        var isLocal =
            declared["driver"] is not { Text: not "local" }
            && options?.Fields?.Keys.Except(["type", "device", "o"]).Any() is not true;
        if (isLocal && options?["type"]?.Text == "tmpfs")
            return use with { Source = "", MountOptions = options["o"] ?? options.With("") };
        var flags = options?["o"]?.Text?.Split(',') ?? [];
        var isPlainBind =
            flags.Contains("bind") && !flags.Except(["bind", "ro", "rw", "defaults", "nosuid", "nodev"]).Any();
        if (isLocal && isPlainBind && options?["device"] is { Text: ['/', ..] } device)
            return use with
            {
                Source = Path.TrimEndingDirectorySeparator(device.AsPlain("device")),
                IsReadOnly = use.IsReadOnly || flags.Contains("ro"),
            };
        if (options is { Fields.Count: > 0 } || !isLocal || use.Source[0] == '/')
            throw new ComposeException(
                declared.Place,
                "volume driver",
                "Crux has no volume drivers. Mount the file system on the nodes, and name its absolute path."
            );
        var isExternal = declared["external"] is { } external && (external.Text is null || external.AsFlag("external"));
        var name = VolumeNames.Find(use.Source, declared);
        return use with { IsExternal = isExternal, Source = name ?? use.Source, HasExactName = name is not null };
    }

    private void Borrow(Statement statement, Node item)
    {
        var parts = item.AsPlain("volumes_from").Split(':');
        var lender = OrderTranslator.Find(statements, parts[0], item, "volumes_from");
        if (!_loans.Add((statement, lender)))
            return;
        DemandRoom(item);
        var targets = _uses.Where(use => use.Service == statement).Select(use => use.Target).ToHashSet();
        _uses.AddRange(
            _uses
                .FindAll(use => use.Service == lender && use.Source.Length > 0 && !targets.Contains(use.Target))
                .Select(use => use with { Service = statement, IsReadOnly = use.IsReadOnly || parts[^1] == "ro" })
        );
        statement.Note(
            item,
            "volumes_from",
            $"It gets the volumes that the file gives '{lender.Name}', and none that only its image declares."
        );
    }
}
