using System.ComponentModel;
using System.Diagnostics;
using Crux.Linux;
using Crux.Plumbing;

namespace Crux.Ingress.Certificates;

/// <summary>Orders one certificate with the ACME client lego.</summary>
/// <param name="folder">Holds the keys during an order. Only the node's user may enter it.</param>
internal sealed class Lego(string folder)
{
    private const string Program = "lego";
    private const int MaxProblemLength = 400;

    /// <summary>Less than <see cref="OrderRules.OrderMs"/>.</summary>
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(3);

    private static readonly string[] PassedVariables =
    [
        "LEGO_CA_CERTIFICATES",
        "HTTPS_PROXY",
        "https_proxy",
        "NO_PROXY",
        "no_proxy",
    ];

    public static bool IsInstalled => Spawner.FindTool(Program) is not null;

    /// <summary>Returns the chain and its key.</summary>
    /// <exception cref="IOException">The message says why there is none.</exception>
    public async Task<(string Chain, string Key)> OrderAsync(
        string directory,
        string email,
        string accountKey,
        string host,
        CancellationToken cancellationToken
    )
    {
        try
        {
            Clear();
            var url = new Uri(directory);
            var keys = Path.Combine(folder, "accounts", url.Authority.Replace(':', '_'), email, "keys");
            Directory.CreateDirectory(folder, DurableFile.OwnerOnly | UnixFileMode.UserExecute);
            await File.WriteAllTextAsync(
                Path.Combine(Directory.CreateDirectory(keys).FullName, $"{email}.key"),
                accountKey,
                cancellationToken
            );
            // Nobody reads what it writes to the web root: the gateways compute their answers.
            string[] arguments =
            [
                $"--path={folder}",
                $"--server={url.GetLeftPart(UriPartial.Query)}",
                $"--email={email}",
                "--accept-tos",
                "--key-type=ec256",
                $"--domains={host}",
                "--http",
                $"--http.webroot={folder}",
                "run",
            ];
            await RunAsync(arguments, cancellationToken);
            var files = Path.Combine(folder, "certificates", host);
            return (
                await File.ReadAllTextAsync($"{files}.crt", cancellationToken),
                await File.ReadAllTextAsync($"{files}.key", cancellationToken)
            );
        }
        catch (Exception problem) when (problem is UnauthorizedAccessException or Win32Exception)
        {
            throw new IOException(problem.Message, problem);
        }
        finally
        {
            Clear();
        }
    }

    /// <summary>The reason in lego's output, without the times of its log.</summary>
    public static string FindReason(string output)
    {
        var lines = output.Split('\n', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);
        var last = lines.LastOrDefault(line => !line.Contains("[INFO]", StringComparison.Ordinal))
            ?? "lego has failed without a message";
        var reason =
            last.Split(' ', 3) is [{ Length: 10 } day, { Length: 8 }, var rest] && char.IsAsciiDigit(day[0])
                ? rest
                : last;
        reason = reason.LastIndexOf("urn:ietf:params:acme:error:", StringComparison.Ordinal) is >= 0 and var at
            ? reason[at..].Split(':', 6)[^1]
            : reason;
        return string.Concat(
            reason.Replace(" :: ", ": ", StringComparison.Ordinal).Where(c => !char.IsControl(c)).Take(MaxProblemLength)
        );
    }

    private static async Task RunAsync(string[] arguments, CancellationToken cancellationToken)
    {
        var start = new ProcessStartInfo(Spawner.Tool(Program), arguments);
        foreach (var name in start.Environment.Keys.Except(PassedVariables).ToList())
            start.Environment.Remove(name);
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        limit.CancelAfter(Limit);
        try
        {
            var lego = await ChildProcess.RunAsync(start, limit.Token);
            if (lego.ExitCode != 0)
                throw new IOException(FindReason($"{lego.Output}\n{lego.Errors}"));
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            throw new IOException($"the authority did not finish within {Limit.TotalMinutes:0} minutes");
        }
    }

    private void Clear()
    {
        if (Directory.Exists(folder))
            Directory.Delete(folder, recursive: true);
    }
}
