using System.Text;
using System.Text.Json;

namespace Crux.Backups.Repository;

/// <summary>Sorts the complaints of a backup or a restore, because restic's exit code is the same for all of them.</summary>
/// <param name="filesMayVanish">Whether the instance runs meanwhile.</param>
internal sealed class ResticErrors(bool filesMayVanish)
{
    /// <summary>Of the messages, so much of the start is kept, and restic's last word.</summary>
    private const int MaxKeptLength = 8 << 10;

    private const int Missing = 2,
        NoDirectory = 20,
        NameTooLong = 36,
        IsLink = 40;
    private const string TooLongText = "file name too long";

    private static readonly string[] VanishedTexts =
    [
        "no such file or directory",
        "not a directory",
        "too many levels of symbolic links",
        "changed type",
    ];

    private readonly StringBuilder _messages = new();
    private int _failures,
        _excused;

    /// <summary>All but the excused ones.</summary>
    public string Messages => _messages.ToString();

    /// <summary>Whether restic has named files that it left out, and each has only vanished or has too long a path.</summary>
    public bool AreAllExcused => _excused > 0 && _failures == _excused;

    /// <summary>Whether restic has named a file that it left out for another reason.</summary>
    public bool HasUnexcused => _failures > _excused;

    public void Add(string line)
    {
        if (
            ResticOutput.TryParse(line) is { ValueKind: JsonValueKind.Object } json
            && json.Text("message_type") == "error"
        )
        {
            // The scan only counts the files, for the progress.
            if (json.Text("during") != "scan")
                Count(line, isNew: true, IsExcused(json));
            return;
        }

        // A restore prints no JSON, so a path with a line break has its reason on a later line.
        var isNew = line.StartsWith("ignoring error", StringComparison.Ordinal);
        Count(line, isNew, (isNew || HasUnexcused) && line.EndsWith($": {TooLongText}", StringComparison.Ordinal));
    }

    private void Count(string line, bool isNew, bool isExcused)
    {
        _failures += isNew ? 1 : 0;
        _excused += isExcused ? 1 : 0;
        if (!isExcused && (_messages.Length < MaxKeptLength || line.StartsWith("Fatal:", StringComparison.Ordinal)))
            _messages.Append(line).Append('\n');
    }

    // restic 0.14 gives an error number, or for folders and links nothing. Later releases give a text.
    private bool IsExcused(JsonElement json)
    {
        if (!json.TryGetProperty("error", out var error) || error.ValueKind != JsonValueKind.Object)
            return false;

        var number = error.Number("Err");
        var text = error.Text("message");
        if (number == NameTooLong || text.EndsWith(TooLongText, StringComparison.Ordinal))
            return true;

        // Without a reason, the caller's own walk of the tree finds a folder that is there and can't be read.
        var hasNoReason = number == 0 && text.Length == 0;
        var hasVanished =
            number is Missing or NoDirectory or IsLink
            || VanishedTexts.Any(it => text.Contains(it, StringComparison.Ordinal));
        return filesMayVanish && (hasVanished || hasNoReason);
    }
}
