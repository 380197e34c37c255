using System.Security.Cryptography;
using System.Text;
using Crux.Backups;
using Crux.Backups.Repository;
using Crux.Backups.Rules;
using Crux.Khan.Model;
using Crux.Node.Security;
using Crux.Operations.Info;
using Crux.Operations.Services;
using Google.Protobuf;

namespace Crux.Operations.Backups;

/// <summary>Sets, claims and removes the target of all backups.</summary>
public static class BackupTargets
{
    public const string DefaultSchedule = "0 4 * * *";
    public const int DefaultKeep = 14;

    private const int MaxKeep = 1_000;

    public static async Task<Outcome<BackupState>> SetAsync(
        Session session,
        TargetSetting setting,
        CancellationToken cancellationToken
    )
    {
        var client = new BackupClient(session, cancellationToken);
        var schedule = new Schedule(setting.Cron, setting.Zone);
        if (schedule.FindProblem() is { } problem)
            throw new Failure(
                ExitCode.Usage,
                $"--every is not valid. {problem} Write one such as \"{DefaultSchedule}\"."
            );
        if (schedule.FindDifferenceFromCron() is { } difference)
            throw new Failure(ExitCode.Usage, difference);
        if (!TimeZoneInfo.TryFindSystemTimeZoneById(schedule.Zone, out _))
            throw new Failure(
                ExitCode.Usage,
                "This machine has no such time zone. Write one such as Europe/Berlin, or install tzdata."
            );
        if (setting.Keep is < 1 or > MaxKeep)
            throw new Failure(ExitCode.Usage, $"--keep is from 1 to {MaxKeep}.");
        using var root = await FlockRootKey.ReadAsync(client.Node, session.KeyPath, client.Cancellation);
        var (target, secrets) = setting.Place.Read(session.Caller, root);
        target.Schedule = schedule.Cron;
        target.Zone = schedule.Zone;
        target.Keep = setting.Keep;
        await StoreAsync(client, root, target, secrets);
        return await DescribeAsync(client);
    }

    public static async Task<Outcome<BackupState>> ClaimAsync(
        Session session,
        NoRequest _,
        CancellationToken cancellationToken
    )
    {
        var client = new BackupClient(session, cancellationToken);
        await client.RunAsync(new() { ClaimTarget = true });
        return await DescribeAsync(client);
    }

    public static async Task<Outcome<TargetJson>> RemoveAsync(
        Session session,
        NoRequest _,
        CancellationToken cancellationToken
    )
    {
        var client = new BackupClient(session, cancellationToken);
        await client.RunAsync(new() { RemoveTarget = true });
        return new TargetJson(null);
    }

    /// <summary>It needs no node.</summary>
    public static Task<Outcome<PasswordJson>> GetPasswordAsync(
        Session session,
        NoRequest _,
        CancellationToken cancellationToken
    )
    {
        cancellationToken.ThrowIfCancellationRequested();
        using var root = OperatorOrders.Read(session.KeyPath);
        return Task.FromResult<Outcome<PasswordJson>>(new PasswordJson(TargetRules.PasswordOf(root)));
    }

    /// <summary>Signs a target, and has the flock use it.</summary>
    public static async Task StoreAsync(BackupClient client, OperatorKey root, Target target, TargetSecrets secrets)
    {
        var text = JsonFormatter.Default.Format(secrets);
        target.SecretsHash = ByteString.CopyFrom(SHA256.HashData(Encoding.UTF8.GetBytes(text)));
        await client.RunAsync(
            new()
            {
                SetTarget = new()
                {
                    Document = await client.SignAsync(root, BackupKeys.TargetKind, target),
                    Secrets = text,
                },
            }
        );
    }

    private static async Task<BackupState> DescribeAsync(BackupClient client)
    {
        var state = await client.GetStateAsync();
        if (state.IsUnclaimed)
            client.Session.Warn($"{ClaimRules.Unclaimed} {ClaimRules.Advice}");
        return state;
    }
}
