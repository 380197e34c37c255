using System.CommandLine;
using System.Security.Cryptography;
using System.Text;
using Crux.Backups;
using Crux.Backups.Repository;
using Crux.Node.Security;
using Google.Protobuf;

namespace Crux.Cli.Backups;

/// <summary>How a command names a target. A bucket's keys come from the environment.</summary>
internal sealed class TargetOptions
{
    private const int MaxKeyLength = 1_024;

    public Argument<string> Url { get; } =
        UnsetVariable.Refuse(
            new Argument<string>("URL")
            {
                Description = "https://HOST/BUCKET[/PREFIX], or a directory that the voters share",
            }
        );

    public Option<string?> Region { get; } =
        new("--region") { Description = "The bucket's region, if it needs one", HelpName = "NAME" };

    /// <summary>Signs a target, and has the flock use it.</summary>
    public static async Task SetAsync(BackupClient client, OperatorKey root, Target target, TargetSecrets secrets)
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

    public (Target Target, TargetSecrets Secrets) Read(CommandRun run, OperatorKey root)
    {
        var target = new Target
        {
            Region = run.Parsed.GetValue(Region) ?? run.Terminal.Variable("AWS_DEFAULT_REGION")?.Trim() ?? "",
        };
        try
        {
            target.Repository = TargetRules.Normalize(run.Parsed.GetValue(Url)!);
        }
        catch (FormatException problem)
        {
            throw new Failure(ExitCode.Usage, problem.Message);
        }
        var secrets = new TargetSecrets { Password = TargetRules.PasswordOf(root) };
        if (TargetRules.UrlOf(target.Repository) is null)
            return (target, secrets);
        secrets.AccessKey = KeyIn("AWS_ACCESS_KEY_ID");
        secrets.SecretKey = KeyIn("AWS_SECRET_ACCESS_KEY");
        return (target, secrets);

        string KeyIn(string variable) =>
            run.Terminal.Variable(variable)?.TrimStart('\uFEFF').Trim() is { Length: > 0 and <= MaxKeyLength } key
                ? key
                : throw new Failure(
                    ExitCode.Usage,
                    $"{variable} holds no key. A bucket's keys come from AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY."
                );
    }
}
