using System.ComponentModel;
using System.Diagnostics;
using System.IO.Pipelines;
using System.Text;
using Crux.Linux;
using Crux.Plumbing;

namespace Crux.Backups.Repository;

/// <summary>Runs restic on one repository, with the rights of this process. It never reads a volume.</summary>
/// <remarks>Thread-safe. Every failure is a <see cref="BackupException"/>.</remarks>
/// <param name="machine">What messages call this machine.</param>
/// <param name="cache">Null for none.</param>
public sealed class Restic(Target target, TargetSecrets secrets, string machine, string? cache = null)
{
    internal const string Program = "restic";

    /// <summary>How every message about a failed run begins.</summary>
    internal const string FailureStart = "'restic ";

    private const int SigInt = 2,
        MaxMessageLength = 8 << 10,
        ChunkBytes = 64 << 10;

    /// <summary>restic itself retries for minutes when a bucket is down, or waits for ever.</summary>
    private static readonly TimeSpan ProbeLimit = TimeSpan.FromSeconds(30);

    /// <summary>After SIGINT it has this long to remove its lock.</summary>
    private static readonly TimeSpan StopLimit = TimeSpan.FromSeconds(3);

    /// <summary>A download that delivers nothing for this long is given up. restic first reads the whole index.</summary>
    private static readonly TimeSpan DumpLimit = TimeSpan.FromMinutes(10);

    /// <summary>So that restic trusts the same authorities as this process.</summary>
    private static readonly string[] InheritedVariables = ["SSL_CERT_FILE", "SSL_CERT_DIR"];

    /// <summary>Where the repository is.</summary>
    public Target Target => target;

    internal TargetSecrets Secrets => secrets;

    /// <summary>Fails unless the repository answers, and accepts the keys and the password.</summary>
    public Task ProbeAsync(CancellationToken cancellationToken) =>
        ReadAsync(["cat", "config", "--no-lock"], ProbeLimit, cancellationToken);

    /// <summary>What the repository holds.</summary>
    public async Task<SnapshotList> ListAsync(CancellationToken cancellationToken) =>
        SnapshotList.Parse(
            await ReadAsync(["snapshots", "--json", "--no-lock"], TimeSpan.FromMinutes(10), cancellationToken)
        );

    /// <summary>Gives a file of a snapshot to <paramref name="read"/>, or a folder as a tar archive.</summary>
    public Task DumpAsync(
        string id,
        string path,
        Func<Stream, CancellationToken, Task> read,
        CancellationToken cancellationToken
    ) =>
        RunAsync(
            new(["dump", "--no-lock", id, path], DumpLimit),
            (output, watch) => PipeAsync(output, read, watch),
            cancellationToken
        );

    /// <summary>Whether a message says that another program's lock is in the way.</summary>
    internal static bool IsAboutLock(string message) => message.Contains("already locked", StringComparison.Ordinal);

    /// <summary>The variables that every run needs. The secrets are never among the arguments.</summary>
    internal static Dictionary<string, string> VariablesOf(string repository, string password) =>
        new()
        {
            ["RESTIC_REPOSITORY"] = repository,
            ["RESTIC_PASSWORD"] = password,
            ["RESTIC_PROGRESS_FPS"] = "2",
        };

    /// <summary>Makes a few sentences of restic's standard error, which must hold no secret.</summary>
    internal static string Describe(string verb, string machine, string messages, string otherwise)
    {
        var advice = IsAboutLock(messages)
            ? " Crux removes that lock once its node says that restic has ended, or after 30 minutes."
            : "";
        return $"{FailureStart}{verb}' failed on {machine}: {ResticOutput.Summarize(messages) ?? otherwise}{advice}";
    }

    internal BackupException Explain(string verb, string messages, string otherwise) =>
        new(Describe(verb, machine, WithoutSecrets(messages), otherwise) + AdviceFor(messages));

    /// <summary>For a failure of this process's own access to the repository's files.</summary>
    internal BackupException ExplainAccess(string cause) =>
        new(
            $"{machine} can't use {target.Repository}: {ResticOutput.Summarize(WithoutSecrets(cause))}{AdviceFor(cause)}"
        );

    internal async Task<string> ReadAsync(string[] arguments, TimeSpan limit, CancellationToken cancellationToken)
    {
        using var output = new MemoryStream();
        await RunAsync(
            new(arguments, limit),
            (stream, watch) => stream.CopyToAsync(output, watch.Token),
            cancellationToken
        );
        return Encoding.UTF8.GetString(output.ToArray());
    }

    /// <param name="read">Gets its output, and notes its progress.</param>
    internal async Task RunAsync(
        ResticRun run,
        Func<Stream, ProgressWatch, Task> read,
        CancellationToken cancellationToken
    )
    {
        var arguments = run.Arguments;
        using var watch = new ProgressWatch(run.Limit, TimeProvider.System, cancellationToken);
        using var process = Start(arguments, run.Folder);
        var messages = ReadMessagesAsync(process.StandardError);
        try
        {
            await FeedAsync(process.StandardInput.BaseStream, run.Input).WaitAsync(watch.Token);
            await read(process.StandardOutput.BaseStream, watch);
            watch.Note();
            await process.StandardOutput.BaseStream.CopyToAsync(Stream.Null, watch.Token);
            await process.WaitForExitAsync(watch.Token);
        }
        catch (Exception) when (watch.HasStalled)
        {
            await StopAsync(process);
            throw Explain(
                arguments[0],
                await messages,
                $"{target.Repository} gave no result within {run.Limit.TotalSeconds:0} s."
            );
        }
        catch (EndOfStreamException)
        {
            await StopAsync(process);
            throw Explain(arguments[0], await messages, "its output was cut short.");
        }
        finally
        {
            await StopAsync(process);
        }
        if (process.ExitCode != 0)
            throw Explain(arguments[0], await messages, $"exit code {process.ExitCode}.");
    }

    private string WithoutSecrets(string messages)
    {
        foreach (var secret in new[] { secrets.Password, secrets.SecretKey }.Where(secret => secret.Length > 0))
            messages = messages.Replace(secret, "(secret)", StringComparison.Ordinal);
        return messages;
    }

    private string AdviceFor(string messages) => IsAboutReadOnlyFolder(messages) ? $" {ReadOnlyAdvice()}" : "";

    // A volume's own disk may be read-only too, so the line must name the repository.
    private bool IsAboutReadOnlyFolder(string messages) =>
        TargetRules.UrlOf(target.Repository) is null
        && messages
            .Split('\n')
            .Any(line =>
                line.Contains(target.Repository, StringComparison.Ordinal)
                && line.Contains("read-only file system", StringComparison.OrdinalIgnoreCase)
            );

    // The directory comes first, because systemd does not start a unit whose ReadWritePaths names a missing one.
    private string ReadOnlyAdvice()
    {
        var path = target.Repository.Contains(' ', StringComparison.Ordinal)
            ? $"\"{target.Repository}\""
            : target.Repository;
        return "The packaged unit lets fulcrum write only to its own directories. On every node that may lead, create this one for the user crux, "
            + $"put the lines '[Service]' and 'ReadWritePaths={path}' into /etc/systemd/system/fulcrum.service.d/backups.conf, "
            + "and run 'systemctl daemon-reload && systemctl restart fulcrum'.";
    }

    // The deadline runs only while restic is waited for, because the reader may be slow too.
    private static async Task PipeAsync(Stream output, Func<Stream, CancellationToken, Task> read, ProgressWatch watch)
    {
        var pipe = new Pipe();
        await Task.WhenAll(ConsumeAsync(), ProduceAsync());

        async Task ConsumeAsync()
        {
            await using var content = pipe.Reader.AsStream();
            await read(content, watch.Token);
        }

        async Task ProduceAsync()
        {
            await using var end = pipe.Writer.AsStream();
            while (await output.ReadAsync(pipe.Writer.GetMemory(ChunkBytes), watch.Token) is > 0 and var count)
            {
                pipe.Writer.Advance(count);
                watch.Allow(Timeout.InfiniteTimeSpan);
                if ((await pipe.Writer.FlushAsync(watch.Token)).IsCompleted)
                    break;
                watch.Note();
            }
            watch.Allow(Timeout.InfiniteTimeSpan);
        }
    }

    private static async Task FeedAsync(Stream input, ReadOnlyMemory<byte> content)
    {
        try
        {
            await input.WriteAsync(content);
            input.Close();
        }
        catch (IOException)
        {
            // It has exited, and its exit code says why.
        }
    }

    private static async Task<string> ReadMessagesAsync(StreamReader errors)
    {
        var text = new StringBuilder();
        var buffer = new char[MaxMessageLength];
        while (await errors.ReadAsync(buffer) is > 0 and var length)
        {
            text.Append(buffer, 0, length);
            if (text.Length > 2 * MaxMessageLength)
                text.Remove(MaxMessageLength, text.Length - (2 * MaxMessageLength));
        }
        return text.ToString();
    }

    private static async Task StopAsync(Process process)
    {
        if (process.HasExited)
            return;
        Libc.Kill(process.Id, SigInt);
        await process.WaitForExitAsync().WaitAsync(StopLimit).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        process.Kill();
        await process.WaitForExitAsync();
    }

    private Process Start(string[] arguments, string? folder)
    {
        var program = Spawner.FindTool(Program)
            ?? throw new BackupException($"restic is missing on {machine}. Run 'apt-get install restic' there.");
        // Without keys, restic would ask the machine's metadata service for some.
        if (
            TargetRules.UrlOf(target.Repository) is not null
            && (secrets.AccessKey.Length == 0 || secrets.SecretKey.Length == 0)
        )
            throw new BackupException(
                "A bucket needs keys. Put them into AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY."
            );
        string[] caching = cache is null || arguments.Contains("--no-cache") ? ["--no-cache"] : ["--cache-dir", cache];
        var start = new ProcessStartInfo(program, [.. arguments, .. caching])
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            WorkingDirectory = folder ?? "/",
        };
        start.Environment.Clear();
        foreach (var name in InheritedVariables.Where(name => Environment.GetEnvironmentVariable(name) is not null))
            start.Environment[name] = Environment.GetEnvironmentVariable(name);
        foreach (var (name, value) in VariablesOf(target.Repository, secrets.Password))
            start.Environment[name] = value;
        start.Environment["AWS_ACCESS_KEY_ID"] = secrets.AccessKey;
        start.Environment["AWS_SECRET_ACCESS_KEY"] = secrets.SecretKey;
        start.Environment["AWS_DEFAULT_REGION"] = target.Region;
        try
        {
            return Process.Start(start)!;
        }
        catch (Win32Exception problem)
        {
            throw new BackupException($"restic can't be started on {machine}: {problem.Message}");
        }
    }
}
