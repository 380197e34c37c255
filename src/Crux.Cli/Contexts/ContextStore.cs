using System.Text.Json;
using Crux.Cli.Text;
using Crux.Operations;
using Crux.Plumbing;

namespace Crux.Cli.Contexts;

/// <summary>Reads and replaces <c>~/.config/crux/contexts.json</c>.</summary>
internal sealed class ContextStore(Terminal terminal)
{
    private const int MaxBytes = 1 << 20,
        MaxLockTries = 100;

    private static readonly TimeSpan LockPause = TimeSpan.FromMilliseconds(50);

    private static readonly JsonDocumentOptions Lenient = new()
    {
        AllowTrailingCommas = true,
        CommentHandling = JsonCommentHandling.Skip,
    };

    private readonly string _path = Path.Join(terminal.Variable("HOME"), ".config/crux/contexts.json");

    /// <summary>Without the file there are no contexts.</summary>
    /// <exception cref="Failure">The file is damaged, or of a later version.</exception>
    public ContextList Read()
    {
        if (!Path.IsPathRooted(_path) || !File.Exists(_path))
            return new(ContextList.PresentVersion, null, []);
        try
        {
            return new FileInfo(_path).Length > MaxBytes
                ? throw Damaged("it is larger than 1 MiB")
                : Parse(File.ReadAllText(_path));
        }
        catch (JsonException problem)
        {
            throw Damaged(
                $"line {problem.LineNumber + 1} is not JSON, or has an unknown key or a value of the wrong type"
            );
        }
        catch (Exception problem) when (problem is IOException or UnauthorizedAccessException)
        {
            throw new Failure(ExitCode.Refused, $"{_path} can't be read: {problem.Message} Check its owner and mode.");
        }
    }

    /// <summary>Replaces the file by rename. Commands that run at the same time take turns, so neither change is lost.</summary>
    public async Task<ContextList> ChangeAsync(
        Func<ContextList, ContextList> change,
        CancellationToken cancellationToken
    )
    {
        if (!Path.IsPathRooted(_path))
            throw new Failure(ExitCode.Refused, "Contexts are stored in ~/.config/crux. Set HOME to an absolute path.");
        try
        {
            Directory.CreateDirectory(
                Path.GetDirectoryName(_path)!,
                UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute
            );
            await using var turn = await LockAsync(cancellationToken);
            var changed = change(Read());
            DurableFile.Replace(
                _path,
                [.. JsonSerializer.SerializeToUtf8Bytes(changed, ContextsJson.Default.ContextList), (byte)'\n']
            );
            return changed;
        }
        catch (Exception problem) when (problem is IOException or UnauthorizedAccessException)
        {
            throw new Failure(
                ExitCode.Refused,
                $"{_path} can't be written: {problem.Message} Check its folder's owner and free space."
            );
        }
    }

    private async Task<FileStream> LockAsync(CancellationToken cancellationToken)
    {
        for (var tries = 1; ; tries++)
        {
            try
            {
                return new FileStream($"{_path}.lock", FileMode.OpenOrCreate, FileAccess.Write, FileShare.None);
            }
            catch (IOException) when (tries < MaxLockTries)
            {
                await Task.Delay(LockPause, cancellationToken);
            }
        }
    }

    private ContextList Parse(string text)
    {
        // The version comes first, because a later one may have other keys.
        using var document = JsonDocument.Parse(text, Lenient);
        if (
            document.RootElement is not { ValueKind: JsonValueKind.Object } root
            || !root.TryGetProperty("version", out var version)
        )
            throw Damaged("it has no \"version\"");
        if (version.GetRawText() != $"{ContextList.PresentVersion}")
            throw new Failure(
                ExitCode.Refused,
                $"{_path} is not of version {ContextList.PresentVersion}. Upgrade crux, or move that file away."
            );

        var list = JsonSerializer.Deserialize(text, ContextsJson.Default.ContextList)!;
        if (
            list.Contexts is null
            || list.Contexts.Exists(it =>
                it?.Name is null || string.IsNullOrEmpty(it.Host) == string.IsNullOrEmpty(it.Socket)
            )
        )
            throw Damaged("each of its \"contexts\" needs a \"name\", and either a \"host\" or a \"socket\"");
        if (list.Contexts.DistinctBy(it => it.Name).Count() < list.Contexts.Count)
            throw Damaged("two contexts have the same name");
        return list;
    }

    private Failure Damaged(string reason) =>
        new(ExitCode.Refused, $"{_path} can't be used: {reason}. Correct it, or move it away.");
}
