using Crux.Backups;
using Crux.Backups.Repository;
using Crux.Node.Security;

namespace Crux.Operations.Backups;

/// <summary>Where backups are. A bucket's keys come from the environment.</summary>
public sealed record TargetPlace(string Url, string? Region = null)
{
    private const int MaxKeyLength = 1_024;

    public (Target Target, TargetSecrets Secrets) Read(ICaller caller, OperatorKey root)
    {
        var target = new Target { Region = Region ?? caller.Variable("AWS_DEFAULT_REGION")?.Trim() ?? "" };
        try
        {
            target.Repository = TargetRules.Normalize(Url);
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
            caller.Variable(variable)?.TrimStart('\uFEFF').Trim() is { Length: > 0 and <= MaxKeyLength } key
                ? key
                : throw new Failure(
                    ExitCode.Usage,
                    $"{variable} holds no key. A bucket's keys come from AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY."
                );
    }
}
