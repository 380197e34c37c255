using System.Text;
using Crux.Intent;
using Crux.Intent.Lists;
using Crux.Intent.Muster;
using Crux.Khan;
using Crux.Operations.Files;
using Crux.Operations.Services;
using Crux.Placement;
using Crux.Placement.Muster;
using Crux.Store;

namespace Crux.Operations.Lists;

/// <summary>A list on the operator's machine.</summary>
/// <param name="Path">What error messages call it.</param>
public sealed record ListFile(string Path, string Name, string Text)
{
    /// <summary>Leaves room for the signature in a value of group info.</summary>
    private const int MaxBodyBytes = InfoLimits.MaxValueBytes - 1024;

    public KhanList List { get; } = KhanList.Read(Text);

    /// <summary>For a translated list: shows errors at their place in its source, and ends the command.</summary>
    public Action<IReadOnlyList<KhanError>>? Refuse { get; init; }

    /// <summary>Images that have just been built: where each is, by the path that the list names.</summary>
    public IReadOnlyDictionary<string, string>? Archives { get; init; }

    /// <summary>For a list from the API: the applied one, which stands in for the templates, folders and images that were not sent.</summary>
    public ListBody? Applied { get; init; }

    /// <summary>The services whose images are resolved; null for all.</summary>
    public IReadOnlySet<string>? Only { get; init; }

    /// <summary>Those of its templates and time zones included.</summary>
    public IReadOnlyList<KhanError> Errors =>
        [
            .. List.Errors,
            .. Surroundings.Errors,
            .. ShadowedVolumes.Find(List, isMeant: (service, _) => !service.Program.IsJob),
        ];

    private ListSurroundings Surroundings => field ??= new(Path, List, RoomBytes, Applied);

    // An artifact takes up to two kilobytes, with its layers.
    private int RoomBytes => MaxBodyBytes - Encoding.UTF8.GetByteCount(Text) - (List.Services.Count << 11);

    /// <exception cref="Failure">The file can't be read.</exception>
    public static ListFile Read(string path) =>
        KhanFile.TryRead(path, out var text, out var problem)
            ? new ListFile(path, System.IO.Path.GetFileNameWithoutExtension(path), text)
            : throw new Failure(ExitCode.Refused, problem);

    /// <summary>Reads the list that <c>plan</c> or <c>apply</c> names.</summary>
    /// <param name="keyPath">Null for a preview.</param>
    public static async Task<ListFile> ReadAsync(
        PlacementClient client,
        string path,
        string? keyPath,
        CancellationToken cancellationToken
    )
    {
        var file = Read(path);
        var caller = client.Session.Caller;
        if (!caller.IsRemote)
            return file;
        var named = file
            .List.Services.Select(service => service.Program)
            .SelectMany(program =>
                program
                    .TemplateSources.Concat(program.Folders.Select(folder => folder.Source))
                    .Concat(program.Image is ['.' or '/', ..] ? [program.Image] : [])
            );
        var lacksFiles = named.Any(name =>
            !caller.MayRead(System.IO.Path.Combine(System.IO.Path.GetDirectoryName(path)!, name))
        );
        return lacksFiles && await client.GetListsAsync(file.Name, cancellationToken) is [var applied]
            ? file with
            {
                Applied = await AppliedBody.ReadAsync(client, applied, keyPath, cancellationToken),
            }
            : file;
    }

    /// <summary>Shows the errors, if there are any, and ends the command.</summary>
    public void Demand(Session session, IReadOnlyList<KhanError> errors)
    {
        if (errors.Count == 0)
            return;
        Refuse?.Invoke(errors);
        if (!session.Caller.IsProgram)
        {
            foreach (var error in errors)
                session.Caller.Log(Render(error));
        }
        throw new Failure(
            ExitCode.No,
            $"{Path} has {PlacementText.Count(errors.Count, "error")}; nothing was changed. Correct the list; 'crux khan check' needs no flock."
        )
        {
            Details = new KhanCheckJson([.. errors.Select(error => KhanErrorJson.Of(Path, error))]),
        };
    }

    /// <summary>An error with its line of the list, and an empty line after it.</summary>
    public string Render(KhanError error) => error.Render(Path, Text) + "\n";

    /// <summary>The list with the checksum of each published program.</summary>
    /// <param name="keyPath">The key that will sign it, and by which the muster records are checked; null for a preview.</param>
    public async Task<ListBody> ResolveAsync(
        PlacementClient client,
        string? keyPath,
        ListOverrides overrides,
        CancellationToken cancellationToken
    )
    {
        Demand(client.Session, Errors);
        if (!NameRules.Holds(Name))
            throw new Failure(
                ExitCode.Usage,
                $"A list is named after its file, and '{Name}' can't be a name. Rename the file: use {NameRules.InWords}."
            );
        // More likely a truncated file than a wish to stop everything.
        if (List is { Services.Count: 0, Ingress: null })
            throw new Failure(
                ExitCode.No,
                $"{Path} has no 'run' statement; nothing was changed. To stop all that the list runs, use 'crux delete {Name}'."
            );
        var stored = await StoredList.FindAsync(client, Name, cancellationToken);
        Demand(
            client.Session,
            [.. FindNewShadows(stored), .. Surroundings.HideConfidential(client.Session, stored?.Body)]
        );
        var body = new ListBody
        {
            Version = ListFormat.VersionFor(client.Node.Horde),
            Horde = client.Node.Horde,
            Name = Name,
            Source = Text,
            Templates = { Surroundings.Templates },
        };
        body.Folders.Add(Surroundings.Folders.Inline);
        var errors = new List<KhanError>();
        var published = List
            .Services.Where(service => service.Program is { IsInstalled: false, Image: null or "" })
            .ToList();
        foreach (var service in published)
        {
            var wanted = service.Instance?.ToString() ?? service.Name;
            var (record, entry) = await FindAsync(client.Node, keyPath, wanted, cancellationToken);
            if (service.Instance is null && record is not null && entry is { RevertedTo: { Length: > 0 } kept })
            {
                var reverted = record.Instance;
                (record, _) = await FindAsync(client.Node, keyPath, kept, cancellationToken);
                if (record is null)
                {
                    errors.Add(
                        new KhanError(
                            service.Line,
                            service.Column,
                            wanted.Length,
                            $"{reverted} was reverted, and {kept} is no longer published.",
                            $"Publish a newer build, or name the one to run, as in 'run {reverted}'."
                        )
                    );
                    continue;
                }
                client.Session.Warn(RevertedBuilds.Explain(reverted, kept));
            }
            if (record is not null && record.Api == service.Name)
            {
                body.Artifacts.Add(ListFormat.ArtifactOf(record));
                continue;
            }
            errors.Add(
                new KhanError(
                    service.Line,
                    service.Column,
                    wanted.Length,
                    $"Nothing is published as '{wanted}'.",
                    service.Program.Executable is null
                        ? $"Run 'crux publish PATH --as {service.Instance?.ToString() ?? $"{wanted}_1"}', or see 'crux muster'. For an installed program, add an 'exec' with its absolute path."
                        : "For a program that is installed on the nodes, give 'exec' an absolute path. A relative one is looked for in what was published."
                )
            );
        }
        Demand(client.Session, [.. errors.OrderBy(error => error.Line)]);
        var containers = List
            .Services.Where(service =>
                service.Program.Image is { Length: > 0 } && Only?.Contains(service.Name) != false
            )
            .ToList();
        await new ListImages(client, this, keyPath, overrides).AddAsync(containers, body, cancellationToken);
        var uploads = new FolderUploads(client, isPreview: keyPath is null);
        await uploads.AddAsync(Surroundings.Folders.Archives, body, cancellationToken);
        Demand(client.Session, ConfinedServices.Mark(body, List, stored));
        var ports = new OpenPorts(body, stored?.Body);
        Demand(client.Session, ports.Errors);
        ports.Warnings.ForEach(client.Session.Warn);
        return body.CalculateSize() <= MaxBodyBytes
            ? body
            : throw new Failure(
                ExitCode.No,
                $"{Path}, its templates and its folders are larger than {MaxBodyBytes >> 10} KiB together; nothing was changed. Split the list, or publish large files."
            );
    }

    // A service that has such a volume has its data there.
    private IEnumerable<KhanError> FindNewShadows(StoredList? stored)
    {
        var before = new Lazy<KhanList>(() => KhanList.Read(stored?.Body.Source ?? ""));
        return ShadowedVolumes.Find(List, (service, volume) =>
            before.Value.Services.Any(it =>
                it.Name == service.Name && it.Program.Volumes.Any(own => own.Name == volume)
            )
        );
    }

    /// <summary>A resolved list as the id of a plan counts it. A plan and its apply may give a new archive different salts.</summary>
    internal ListBody WithoutSalts(ListBody body)
    {
        var plain = body.Clone();
        foreach (var (source, archive) in Surroundings.Folders.Archives)
            plain.Folders[source] = archive.ContentDigest;
        return plain;
    }

    internal static async Task<(MusterRecord? Record, MusterEntry? Entry)> FindAsync(
        NodeConnection node,
        string? keyPath,
        string wanted,
        CancellationToken cancellationToken
    )
    {
        if (keyPath is not null)
            return await MusterLookup.FindEntryAsync(node, keyPath, wanted, cancellationToken);
        var filter = InstanceName.TryParse(wanted, out _, out _)
            ? new ListMusterRequest { Instance = wanted }
            : new ListMusterRequest { Api = wanted };
        return (await MusterLookup.ListAsync(node, filter, cancellationToken))
            .Where(it => !MusterRules.NeedsApproval(it.Record))
            .OrderByDescending(it => InstanceName.Parse(it.Record.Instance))
            .Select(it => (it.Record, it.Entry))
            .FirstOrDefault();
    }
}
