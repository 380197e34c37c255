using System.Globalization;
using Crux.Intent.Hordes;
using Crux.Khan;
using Crux.Operations.Services;

namespace Crux.Operations.Hordes;

/// <summary>Creates, changes and deletes hordes.</summary>
public static class HordeEditing
{
    private const decimal MaxCores = 100_000_000;

    public static Task<Outcome<HordeChangeJson>> CreateAsync(
        Session session,
        HordeSettingsEdit edit,
        CancellationToken cancellationToken
    ) => ChangeAsync(session, edit, isNew: true, cancellationToken);

    public static Task<Outcome<HordeChangeJson>> SetAsync(
        Session session,
        HordeSettingsEdit edit,
        CancellationToken cancellationToken
    ) => ChangeAsync(session, edit, isNew: false, cancellationToken);

    public static async Task<Outcome<HordeChangeJson>> DeleteAsync(
        Session session,
        string horde,
        CancellationToken cancellationToken
    )
    {
        var client = await HordeClient.OpenAsync(session, cancellationToken);
        return client.Answer(
            horde,
            $"Deleted the horde '{horde}'.",
            await client.ChangeAsync(
                new()
                {
                    Horde = horde,
                    Settings = new(),
                    Delete = true,
                }
            )
        );
    }

    private static async Task<Outcome<HordeChangeJson>> ChangeAsync(
        Session session,
        HordeSettingsEdit edit,
        bool isNew,
        CancellationToken cancellationToken
    )
    {
        var client = await HordeClient.OpenAsync(session, cancellationToken);
        var horde = edit.Horde;
        if (client.Book.Hordes.TryGetValue(horde, out var stored) == isNew)
            throw new Failure(
                ExitCode.No,
                isNew
                    ? $"The horde '{horde}' exists. Change it with 'crux horde set {horde}'."
                    : $"There is no horde '{horde}'. See 'crux horde list'."
            );
        var record = stored is null ? new() { Horde = horde, Settings = new() } : await client.EditAsync(stored);
        await ApplyAsync(client, edit, record);
        // An earlier release would ignore the limit.
        if (edit.Disk is not null)
            await session.Node.DemandUpgradedFlockAsync(cancellationToken);
        var guard = new StopGuard(session);
        await guard.CheckAsync(new() { HordeRecords = { HordeClient.Check(record) } }, cancellationToken);
        var answer = client.Answer(
            horde,
            $"{(isNew ? "Created" : "Changed")} the horde '{horde}'.",
            await client.ChangeAsync(record)
        );
        try
        {
            await guard.ConfirmAsync(cancellationToken);
            return answer;
        }
        catch (Grpc.Core.RpcException problem) when (!cancellationToken.IsCancellationRequested)
        {
            // The horde is changed all the same.
            var (code, message) = NodeErrors.Explain(
                problem,
                session.Options,
                new(isNew ? "horde create" : "horde set", null, true)
            );
            return new(answer, code, message);
        }
    }

    /// <summary>Changes what the request names.</summary>
    private static async Task ApplyAsync(HordeClient client, HordeSettingsEdit edit, HordeRecord record)
    {
        var settings = record.Settings;
        (settings.Nodes, settings.Instances) = (
            edit.Nodes?.Trim() ?? settings.Nodes,
            edit.Instances ?? settings.Instances
        );
        if (edit.Exclusive is { } isExclusive && isExclusive == (settings.ExclusiveSinceUnixMs == 0))
            settings.ExclusiveSinceUnixMs = isExclusive ? DateTimeOffset.UtcNow.ToUnixTimeMilliseconds() : 0;
        if (edit.Cpu is { } cpu)
            settings.CpuMillis = ReadMillis(cpu.Trim());
        if (edit.Memory is { } memory)
            settings.MemoryBytes = ReadBytes(memory);
        if (edit.Disk is { } disk)
            settings.DiskBytes = ReadBytes(disk);
        foreach (
            var modes in edit
                .Rules.SelectMany(it => it.Value, (it, rule) => (rule, it.Key))
                .GroupBy(it => it.rule.ToLowerInvariant(), it => it.Key)
        )
        {
            if (modes.Distinct().ToList() is not [var mode])
                throw new Failure(ExitCode.Usage, $"Give '{modes.Key}' only one of --allow, --warn and --deny.");
            AdmissionRules.SetMode(settings, modes.Key, mode);
        }
        if (edit.Publishers is not { Length: > 0 } publishers)
            return;
        settings.Publishers.Clear();
        foreach (var name in publishers is ["any"] ? [] : publishers)
            settings.Publishers[await FindKeyAsync(client, record.Horde, name)] = name;
    }

    private static long ReadBytes(string typed)
    {
        var text = typed.Replace(" ", "", StringComparison.Ordinal);
        return text == "0"
            ? 0
            : NodeFilter.ParseSize(text)
                ?? throw new Failure(
                    ExitCode.Usage,
                    $"'{text}' is not a size. Write a number with a unit from K to T, such as 64GiB."
                );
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
