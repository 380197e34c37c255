using System.ComponentModel;
using System.Diagnostics;
using System.Text.Json;
using System.Text.Json.Nodes;
using Crux.Linux;
using Crux.Plumbing;

namespace Crux.Ingress.Certificates;

/// <summary>Orders one certificate with the ACME client lego, of version 4.9 or later.</summary>
/// <param name="folder">Holds the keys during an order. Only the node's user may enter it.</param>
/// <param name="path">The program; null for the one that is installed.</param>
internal sealed class Lego(string folder, string? path = null)
{
    private const string Program = "lego";
    private const int MaxProblemLength = 400;

    /// <summary>Less than <see cref="OrderRules.OrderMs"/>, and together less than <see cref="OrderRules.DnsOrderMs"/>.</summary>
    private static readonly TimeSpan HttpLimit = TimeSpan.FromMinutes(3),
        DnsLimit = TimeSpan.FromMinutes(15);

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
    /// <param name="adopt">Makes a newly registered key the flock's account, and returns the key that the account then has.</param>
    /// <exception cref="IOException">The message says why there is none.</exception>
    public async Task<(string Chain, string Key)> OrderAsync(
        LegoOrder order,
        string accountKey,
        Func<string, Task<string>> adopt,
        CancellationToken cancellationToken
    )
    {
        var time = order.Dns is null ? HttpLimit : DnsLimit;
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        limit.CancelAfter(time);
        try
        {
            return await ObtainAsync(order, accountKey, adopt, limit.Token);
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            throw new IOException($"the authority did not finish within {time.TotalMinutes:0} minutes");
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
    public static string FindReason(string output, DnsChallenge? dns = null)
    {
        var text = string.Join('\n', output.Split('\n').Select(line => line.StartsWith('{') ? ErrorIn(line) : line));
        var lines = (dns?.Redact(text) ?? text).Split(
            '\n',
            StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries
        );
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

    // lego 5 writes a JSON object for each message.
    private static string ErrorIn(string line)
    {
        try
        {
            var message = JsonNode.Parse(line);
            return $"{message?["level"]}" == "ERROR" ? $"{message?["error"] ?? message?["msg"]}" : "";
        }
        catch (JsonException)
        {
            return line;
        }
    }

    private async Task<(string Chain, string Key)> ObtainAsync(
        LegoOrder order,
        string accountKey,
        Func<string, Task<string>> adopt,
        CancellationToken cancellationToken
    )
    {
        Renew();
        var isVersion5 = LegoCommands.IsVersion5((await RunAsync(["run", "--help"], null, cancellationToken)).Output);
        var commands = new LegoCommands(folder, order, isVersion5);
        var result = await RunWithAsync(accountKey);
        // lego 4 registers a key that the authority does not know. lego 5 registers only keys of its own.
        if (isVersion5 && !result.IsDone && result.Output.Contains("accountDoesNotExist", StringComparison.Ordinal))
        {
            Renew();
            Demand(await RunAsync(commands.Register, null, cancellationToken));
            result = await RunWithAsync(
                await adopt(await File.ReadAllTextAsync(commands.AccountKeyFile, cancellationToken))
            );
        }
        Demand(result);
        return (
            await File.ReadAllTextAsync($"{commands.CertificateFile}.crt", cancellationToken),
            await File.ReadAllTextAsync($"{commands.CertificateFile}.key", cancellationToken)
        );

        async Task<(bool IsDone, string Output)> RunWithAsync(string key)
        {
            Renew();
            Directory.CreateDirectory(Path.GetDirectoryName(commands.AccountKeyFile)!);
            await File.WriteAllTextAsync(commands.AccountKeyFile, key, cancellationToken);
            if (isVersion5)
                await File.WriteAllTextAsync(
                    Path.Combine(commands.AccountFolder, "account.json"),
                    commands.AccountJson,
                    cancellationToken
                );
            return await RunAsync(commands.Run, order.Dns, cancellationToken);
        }

        void Demand((bool IsDone, string Output) run)
        {
            if (!run.IsDone)
                throw new IOException(FindReason(run.Output, order.Dns));
        }
    }

    private async Task<(bool IsDone, string Output)> RunAsync(
        string[] arguments,
        DnsChallenge? dns,
        CancellationToken cancellationToken
    )
    {
        var start = new ProcessStartInfo(path ?? Spawner.Tool(Program), arguments) { WorkingDirectory = folder };
        foreach (var name in start.Environment.Keys.Except(PassedVariables).ToList())
            start.Environment.Remove(name);
        foreach (var (name, value) in dns?.Variables ?? [])
            start.Environment.TryAdd(name, value);
        var lego = await ChildProcess.RunAsync(start, cancellationToken);
        return (lego.ExitCode == 0, $"{lego.Output}\n{lego.Errors}");
    }

    private void Renew()
    {
        Clear();
        Directory.CreateDirectory(folder, DurableFile.OwnerOnly | UnixFileMode.UserExecute);
    }

    private void Clear()
    {
        if (Directory.Exists(folder))
            Directory.Delete(folder, recursive: true);
    }
}
