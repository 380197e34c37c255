using System.Diagnostics.CodeAnalysis;
using System.Security.Cryptography;
using Crux.Khan.Model;
using Crux.Picket;
using Google.Protobuf;

namespace Crux.Placement.Lists;

/// <summary>A statement of a list, joined with the artifact that it runs.</summary>
internal sealed class ListedService
{
    private const int DigestBytes = 16;
    private const int DefaultStopWithinMs = 10_000, DefaultCheckPeriodMs = 5_000;

    private readonly InstanceSpec _spec;

    private ListedService(string list, Service statement, InstanceSpec spec)
    {
        (List, Statement, _spec) = (list, statement, spec);
        Digest = Convert.ToHexStringLower(SHA256.HashData(spec.ToByteArray()).AsSpan(0, DigestBytes));
    }

    public string List { get; }

    public Service Statement { get; }

    public string Name => Statement.Name;

    public string Instance => _spec.Instance;

    /// <summary>
    /// Changes exactly when the running processes must be replaced. It covers only what the list says: defaults are filled in later,
    /// and protobuf leaves out unset fields, so a newer daemon computes the same digest.
    /// </summary>
    public string Digest { get; }

    /// <summary>The statement as <c>crux plan</c> compares it.</summary>
    public IEnumerable<string> Lines => _spec.Artifact.Length == 0 ? Statement.Lines : [.. Statement.Lines, $"# {Instance} is {_spec.Artifact}"];

    public static bool TryCreate(string list, Service statement, ListArtifact? artifact, [NotNullWhen(true)] out ListedService? service, [NotNullWhen(false)] out string? problem)
    {
        (service, problem) = (null, null);
        var program = statement.Program;
        if (program.IsInstalled)
            artifact = new ListArtifact { Instance = statement.Instance?.ToString() ?? $"{statement.Name}_0" };
        if (artifact is null || (program.Executable ?? artifact.Exec).Length == 0)
        {
            problem = $"'{statement.Name}' on line {statement.Line} has no program: it needs an 'exec' with an absolute path";
            return false;
        }
        service = new ListedService(list, statement, new InstanceSpec
        {
            Instance = artifact.Instance,
            Artifact = artifact.Checksum,
            Command = { new Template { Parts = { new TemplatePart { Literal = program.Executable ?? artifact.Exec } } }, program.Arguments.Select(ToTemplate) },
            Function = program.Executable is null ? artifact.Function : "",
            SelfRegistering = program.Executable is null && artifact.SelfRegistering,
            Environment = { program.Environment.OrderBy(it => it.Name, StringComparer.Ordinal).Select(it => new Variable { Name = it.Name, Value = ToTemplate(it.Value) }) },
            Ports = { program.Ports.Select(port => new PortSpec { Name = port.Name, Number = port.Number }) },
            Check = program.Check is { } check ? ToSpec(check) : null,
            CpuMillis = program.CpuMillis,
            MemoryBytes = program.MemoryBytes,
            Restart = Enum.Parse<RestartPolicy>(program.Restart.ToString()),
            StopWithinMs = (int)program.StopWithin.TotalMilliseconds,
            Exclusive = program.IsExclusive,
        });
        return true;
    }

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

    private static CheckSpec ToSpec(HealthCheck check) => new()
    {
        Kind = Enum.Parse<CheckKind>(check.Kind, ignoreCase: true),
        Port = check.Port,
        Path = check.Path,
        Command = { check.Command.Select(ToTemplate) },
        PeriodMs = (int)check.Period.TotalMilliseconds,
    };

    private static Template ToTemplate(TemplateText text) => new()
    {
        Parts = { text.Parts.Select(part => part.IsVariable ? new TemplatePart { Variable = part.Text } : new TemplatePart { Literal = part.Text }) },
    };
}
