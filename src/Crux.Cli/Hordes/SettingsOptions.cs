using System.CommandLine;
using System.Globalization;
using Crux.Intent.Hordes;
using Crux.Khan;

namespace Crux.Cli.Hordes;

/// <summary>The options of <c>crux horde create</c> and <c>set</c>.</summary>
internal sealed class SettingsOptions
{
    private const decimal MaxCores = 100_000_000;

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
            [_nodes, _exclusive, _cpu, _memory, _instances, _publishers, .. _modes.Values],
            command.Add
        );
    }

    /// <summary>Changes what the command line names.</summary>
    public async Task ApplyAsync(HordeClient client, HordeRecord record)
    {
        var (parsed, settings) = (client.Run.Parsed, record.Settings);
        (settings.Nodes, settings.Instances) = (
            parsed.GetValue(_nodes)?.Trim() ?? settings.Nodes,
            parsed.GetValue(_instances) ?? settings.Instances
        );
        if (parsed.GetValue(_exclusive) is { } isExclusive && isExclusive == (settings.ExclusiveSinceUnixMs == 0))
            settings.ExclusiveSinceUnixMs = isExclusive ? DateTimeOffset.UtcNow.ToUnixTimeMilliseconds() : 0;
        if (parsed.GetValue(_cpu) is { } cpu)
            settings.CpuMillis = ReadMillis(cpu.Trim());
        if (parsed.GetValue(_memory)?.Replace(" ", "", StringComparison.Ordinal) is { } memory)
            settings.MemoryBytes =
                memory == "0"
                    ? 0
                    : NodeFilter.ParseSize(memory)
                        ?? throw new Failure(
                            ExitCode.Usage,
                            $"'{memory}' is not a size. Write a number with a unit from K to T, such as 64GiB."
                        );
        foreach (
            var modes in _modes
                .SelectMany(it => HordeClient.Split(parsed.GetValue(it.Value)), (it, rule) => (rule, it.Key))
                .GroupBy(it => it.rule.ToLowerInvariant(), it => it.Key)
        )
        {
            if (modes.Distinct().ToList() is not [var mode])
                throw new Failure(ExitCode.Usage, $"Give '{modes.Key}' only one of --allow, --warn and --deny.");
            AdmissionRules.SetMode(settings, modes.Key, mode);
        }
        if (HordeClient.Split(parsed.GetValue(_publishers)) is not { Length: > 0 } publishers)
            return;
        settings.Publishers.Clear();
        foreach (var name in publishers is ["any"] ? [] : publishers)
            settings.Publishers[await FindKeyAsync(client, record.Horde, name)] = name;
    }

    private static long ReadMillis(string text) =>
        decimal.TryParse(
            text.EndsWith('m') ? text[..^1] : text,
            NumberStyles.AllowDecimalPoint,
            CultureInfo.InvariantCulture,
            out var number
        )
        && number <= MaxCores
            ? (long)Math.Ceiling(text.EndsWith('m') ? number : number * 1_000)
            : throw new Failure(ExitCode.Usage, $"'{text}' is not a number of cores. Write 16, 0.5 or 500m.");

    // The key is stored, because an admin of the horde could give the name to another one.
    private static async Task<string> FindKeyAsync(HordeClient client, string horde, string name)
    {
        var flock = await client.Node.GetAuthorityAsync(client.Options.CancellationToken);
        if (
            (name == "root" ? flock.Root : flock.ProveRoster().Operators.FirstOrDefault(it => it.Name == name)?.Key) is
            { } key
        )
            return key.ToString();
        var grant = client.Book.OperatorsOf(horde).FirstOrDefault(it => it.Record.Grant.Name == name)
            ?? throw new Failure(
                ExitCode.No,
                $"There is no operator '{name}'. Add it first with 'crux horde operator add {name} --role publish --horde {horde}'."
            );
        return (await client.EditAsync(grant)).Grant.Key;
    }
}
