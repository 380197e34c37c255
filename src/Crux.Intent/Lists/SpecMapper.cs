using Crux.Contracts.Instances;
using Crux.Khan;
using Crux.Khan.Model;

namespace Crux.Intent.Lists;

/// <summary>Maps one statement's block to what picket runs. It sets only what the block says.</summary>
public sealed class SpecMapper(ManifestBinder binder)
{
    /// <summary>The secrets that the block names.</summary>
    public SortedSet<string> Secrets { get; } = new(StringComparer.Ordinal);

    /// <summary>Adds the files, one template for each.</summary>
    public void AddFiles(InstanceSpec spec, ProgramSettings program, IReadOnlyList<FileTemplate> templates)
    {
        spec.Files.Clear();
        spec.Files.AddRange(program.Files.Zip(templates, (file, template) => ToSpec(file, ToTemplate(template.Text))));
        spec.Listed.AddRange(templates.SelectMany(template => template.Services).Distinct());
    }

    /// <summary>Everything but the content of the files.</summary>
    public InstanceSpec Map(ProgramSettings program, ListArtifact artifact)
    {
        var spec = MapProgram(program, artifact);
        RestartMapper.AddVersioned(spec, program);
        NetworkMapper.AddTo(spec, program);
        ContainerMapper.AddTo(spec, program);
        return spec;
    }

    private InstanceSpec MapProgram(ProgramSettings program, ListArtifact artifact) =>
        new()
        {
            Instance = artifact.Instance,
            Artifact = artifact.Checksum,
            Command =
            {
                new Template
                {
                    Parts =
                    {
                        new TemplatePart
                        {
                            Literal = program.Executable
                                ?? (artifact.Exec == ListFormat.ImageExec ? "" : artifact.Exec),
                        },
                    },
                },
                (program.EntrypointArguments ?? []).Concat(program.Arguments).Select(ToTemplate),
            },
            Function = program.Executable is null ? artifact.Function : "",
            SelfRegistering = program.Executable is null && artifact.SelfRegistering,
            Environment =
            {
                program
                    .Environment.OrderBy(it => it.Name, StringComparer.Ordinal)
                    .Select(it => new Variable { Name = it.Name, Value = ToTemplate(it.Value) }),
            },
            Ports = { program.Ports.Select(port => new PortSpec { Name = port.Name, Number = port.Number }) },
            Check = program.Check is { } check ? ToSpec(check) : null,
            CpuMillis = program.CpuMillis,
            MemoryBytes = program.MemoryBytes,
            StopWithinMs = (int)program.StopWithin.TotalMilliseconds,
            Exclusive = program.IsExclusive,
            Image = artifact.Exec == ListFormat.ImageExec,
            Volumes = { program.Volumes.Select(volume => ToSpec(volume.Name, volume.Path, program.Container)) },
            NamedVolumes = { program.NamedVolumes.Select(ToSpec) },
            Files = { program.Files.Select(file => ToSpec(file, content: null)) },
            Uses =
            {
                program.Uses.Select(use => new UseSpec { Service = use.Service, Address = use.Address.ToString() }),
            },
            Job = program.IsJob,
            MaxProcesses = program.MaxProcesses,
            Logs = program is { KeepLogs.Ticks: 0, LogBytes: 0, DiscardsOutput: false }
                ? null
                : new()
                {
                    KeepMs = (long)program.KeepLogs.TotalMilliseconds,
                    SizeBytes = program.LogBytes,
                    Off = program.DiscardsOutput,
                },
            StopSignal = program.StopSignal,
            EnvoyKeys = { program.EnvoyKeys },
            Beside = program.Beside is null
                ? null
                : new() { Service = program.Beside, Volumes = { program.SharedVolumes.Select(ToSpec) } },
        };

    /// <summary>A copy of <paramref name="spec"/> with the plaintext of its secrets.</summary>
    public static InstanceSpec Reveal(InstanceSpec spec, IReadOnlyDictionary<string, string> secrets)
    {
        spec = spec.Clone();
        foreach (var part in spec.Templates.SelectMany(template => template.Parts))
        {
            if (SecretOf(part) is not { } name)
                continue;
            part.Literal = secrets[name];
            part.IsSecret = true;
        }
        return spec;
    }

    private static string? SecretOf(TemplatePart part) =>
        part.Variable.StartsWith(TemplateText.SecretPrefix, StringComparison.Ordinal)
            ? part.Variable[TemplateText.SecretPrefix.Length..]
            : null;

    private static VolumeSpec ToSpec(string volume, string path, ContainerSettings container) =>
        new()
        {
            Name = volume,
            Path = path,
            ReadOnly = container.ReadOnlyVolumes.Contains(volume),
        };

    private static VolumeSpec ToSpec(SharedVolume volume) =>
        new()
        {
            Name = volume.Name,
            Path = volume.Path,
            ReadOnly = volume.IsReadOnly,
        };

    // Without 'of', dean sets the owner that proctor has recorded. 'shared' changes no process, so it replaces none.
    private static VolumeSpec ToSpec(VolumeMount mount) =>
        new()
        {
            Name = mount.Name,
            Path = mount.Path,
            ReadOnly = mount.IsReadOnly,
            Owner = mount.Volume.Origin is { } origin ? $"{origin}.0" : "",
        };

    private static FileSpec ToSpec(FileLine file, Template? content)
    {
        var spec = new FileSpec
        {
            Path = file.Path,
            Content = content,
            Owner = ContainerMapper.ToSpec(file.Owner),
            Readable = file.IsReadable,
        };
        if (file.Mode is { } mode)
            spec.Mode = (uint)mode;
        return spec;
    }

    private CheckSpec ToSpec(HealthCheck check) =>
        new()
        {
            Kind = Enum.Parse<CheckKind>(check.Kind, ignoreCase: true),
            Port = check.Port,
            Path = check.Path,
            Command = { check.Command.Select(ToTemplate) },
            PeriodMs = (int)check.Period.TotalMilliseconds,
            TimeoutMs = (int)check.Timeout.TotalMilliseconds,
            MaxFailures = check.Failures,
            StartPeriodMs = (int)check.StartPeriod.TotalMilliseconds,
        };

    private Template ToTemplate(TemplateText text)
    {
        var template = new Template
        {
            Parts =
            {
                binder
                    .Bind(text)
                    .Parts.Select(part =>
                        part.IsVariable
                            ? new TemplatePart { Variable = part.Text }
                            : new TemplatePart { Literal = part.Text }
                    ),
            },
        };
        Secrets.UnionWith(template.Parts.Select(SecretOf).OfType<string>());
        return template;
    }
}
