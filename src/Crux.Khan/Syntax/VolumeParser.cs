using Crux.Khan.Model;

namespace Crux.Khan.Syntax;

/// <summary>Reads the <c>volume</c> statements of a list, and connects each <c>mount</c> line to its statement.</summary>
internal sealed class VolumeParser(TokenReader tokens)
{
    private const int MaxVolumes = 1_000;
    private const string Example = "volume uploads";

    private readonly ValueParser _values = new(tokens);
    private readonly OrderedDictionary<string, (Token Name, NamedVolume Volume)> _volumes = [];

    /// <summary>In the order of the text.</summary>
    public IReadOnlyList<NamedVolume> Volumes => [.. _volumes.Values.Select(it => it.Volume)];

    /// <summary>Reads the statement at which the tokens stand.</summary>
    public void Read()
    {
        var start = tokens.Position;
        tokens.Take();
        var name = tokens.Next;
        NamedVolume? volume = null;
        tokens.ReadLine(() => volume = Head());
        tokens.SkipLineEnds();
        var snapshots = tokens.Next.Is("{") ? Block() : SnapshotSettings.Default;
        if (volume is not null)
            _volumes[volume.Name] = (name, volume with { Snapshots = snapshots, Lines = tokens.LinesSince(start) });
    }

    /// <summary>Call it once all statements are read.</summary>
    public Service Connect(Token name, Service service)
    {
        var mounts = service.Program.NamedVolumes;
        if (mounts.Count == 0)
            return service;
        if (service.On is not null)
            tokens.Report(
                name,
                $"{name.Quoted} has 'on', but the volume '{mounts[0].Name}' is on one node.",
                $"For a directory on each node, replace its 'mount' line by: volume {mounts[0].Name}"
            );
        return service with { Program = service.Program with { NamedVolumes = [.. mounts.Select(Connected)] } };

        VolumeMount Connected(VolumeMount mount)
        {
            if (_volumes.TryGetValue(mount.Name, out var declared))
                return mount with { Volume = declared.Volume };
            tokens.Report(
                name,
                $"{name.Quoted} mounts '{mount.Name}', and the list declares no such volume.",
                Spelling.Closest(mount.Name, _volumes.Keys) is { } meant
                    ? $"Did you mean '{meant}'?"
                    : $"Add a line outside all blocks: volume {mount.Name}"
            );
            return mount;
        }
    }

    private NamedVolume Head()
    {
        var name = new ResourceParser(tokens).VolumeName(Example);
        if (_volumes.TryGetValue(name.Text, out var earlier))
            throw new SyntaxException(
                name,
                $"Line {earlier.Name.Line} already declares the volume {name.Quoted}.",
                "Rename or remove one of them."
            );
        if (_volumes.Count == MaxVolumes)
            throw new SyntaxException(
                name,
                $"A list has at most {MaxVolumes} volumes.",
                "Split it into several lists."
            );
        var origin = tokens.TryTake("of") ? _values.ServiceName($"volume {name.Text} of db1").Api : null;
        var replicatedBytes = new CopiesParser(tokens).Read();
        if (tokens.Next.Is("at"))
            throw new SyntaxException(
                tokens.Next,
                "A volume of the list has no path of its own.",
                $"Remove it here, and give each service a line: mount {name.Text} at \"/path\""
            );
        return tokens.AtLineEnd || tokens.Next.Is("{")
            ? new(name.Text) { Origin = origin, ReplicatedBytes = replicatedBytes }
            : throw tokens.Unexpected("'of', 'copies', '{' or the end of the line", Example, "of", "copies", "size");
    }

    private SnapshotSettings Block()
    {
        var open = tokens.Take();
        var program = new ProgramSettings();
        for (tokens.SkipLineEnds(); !tokens.TryTake("}"); tokens.SkipLineEnds())
        {
            if (tokens.IsDone || StatementParser.Words.Any(tokens.Next.Is))
            {
                tokens.Report(open, "This block is not closed.", "Add a line with } after its last setting.");
                break;
            }
            if (!tokens.ReadLine(() => program = Setting(program)) && tokens.Next.Is("{"))
                tokens.Take();
        }
        return program.Snapshots;
    }

    private ProgramSettings Setting(ProgramSettings program)
    {
        var word = tokens.Next;
        if (word.Is("before"))
            throw new SyntaxException(
                word,
                "'before snapshot' runs inside an instance.",
                "Move it to the block of a service that mounts the volume."
            );
        if (new CopiesParser(tokens).IsNext)
            throw new SyntaxException(
                word,
                $"{word.Quoted} comes before the block.",
                $"For example: {Example} copies 2 size 50GiB {{"
            );
        tokens.Expect("snapshot", "snapshot never");
        if (program.Snapshots != SnapshotSettings.Default)
            throw new SyntaxException(word, "The block already has 'snapshot'.", "Remove one of the two lines.");
        program = new SnapshotParser(tokens, _values).ReadRule(program);
        if (program.Snapshots.FreezeLimit == TimeSpan.Zero)
            throw new SyntaxException(
                word,
                "With 'freeze never', only what 'before snapshot' writes is consistent.",
                "Put both lines into the block of the service that writes to the volume."
            );
        return tokens.AtLineEnd || tokens.Next.Is("}")
            ? program
            : throw tokens.Unexpected("the end of the line", "snapshot never");
    }
}
