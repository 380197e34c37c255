using System.CommandLine;
using Crux.Cli.Running;
using Crux.Intent.Hordes;
using Crux.Operations.Hordes;

namespace Crux.Cli.Hordes;

/// <summary>The options of <c>crux horde create</c> and <c>set</c>.</summary>
internal sealed class SettingsOptions
{
    private readonly Option<string?> _nodes = new("--nodes")
    {
        Description = "A khan set over the attributes of 'crux node assign', or all",
        HelpName = "SET",
    };
    private readonly Option<bool?> _exclusive = new("--exclusive")
    {
        Description = "No other list runs on its nodes; '--exclusive false' ends that",
    };
    private readonly Option<string?> _cpu = new("--cpu")
    {
        Description = "Its quota of cores; 0 for no limit",
        HelpName = "N",
    };
    private readonly Option<string?> _memory = new("--memory")
    {
        Description = "Its quota of memory, such as 64GiB; 0 for no limit",
        HelpName = "SIZE",
    };
    private readonly Option<string?> _disk = new("--disk")
    {
        Description = "Its quota for 'disk' lines and both copies of volumes, such as 500GiB; 0 for no limit",
        HelpName = "SIZE",
    };
    private readonly Option<uint?> _instances = new("--instances")
    {
        Description = "Its quota of instances; 0 for no limit",
        HelpName = "N",
    };
    private readonly Option<string[]> _publishers = new("--publishers")
    {
        Description = "The operators whose programs may run, or 'any'",
        HelpName = "NAME,...",
    };
    private readonly Dictionary<string, Option<string[]>> _modes = AdmissionRules.Modes.ToDictionary(
        mode => mode,
        mode => new Option<string[]>($"--{mode}")
        {
            Description =
                mode == AdmissionRules.Allow
                    ? $"Some of: {string.Join(", ", AdmissionRules.All)}"
                    : "Some of the same rules",
            HelpName = "RULE,...",
        }
    );

    public SettingsOptions(Command command, bool isNew)
    {
        _nodes.Required = isNew;
        Array.ForEach<Option>(
            [_nodes, _exclusive, _cpu, _memory, _disk, _instances, _publishers, .. _modes.Values],
            command.Add
        );
    }

    public HordeSettingsEdit Read(Values values, string horde) =>
        new(
            horde,
            values.Get(_nodes),
            values.Get(_exclusive),
            values.Get(_cpu),
            values.Get(_memory),
            values.Get(_disk),
            values.Get(_instances),
            HordeClient.Split(values.Get(_publishers)),
            _modes.ToDictionary(it => it.Key, it => HordeClient.Split(values.Get(it.Value)))
        );
}
