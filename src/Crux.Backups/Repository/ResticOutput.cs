using System.Text.Json;

namespace Crux.Backups.Repository;

/// <summary>Reads what restic prints.</summary>
internal static class ResticOutput
{
    private const int MaxLineLength = 300;

    /// <summary>Follows <c>restic backup --json</c>. The result has no id if no snapshot was saved; its id is a short one.</summary>
    /// <param name="progressed">Gets the bytes read and the bytes in all, whenever a file or a byte more has been read.</param>
    /// <param name="complained">Gets each line that is neither progress nor the result.</param>
    public static async Task<Snapshot> FollowBackupAsync(
        Stream output,
        Action<long, long> progressed,
        Action<string> complained,
        CancellationToken cancellationToken
    )
    {
        var (result, last) = (new Snapshot(), -1L);
        using var reader = new StreamReader(output, leaveOpen: true);
        while (await reader.ReadLineAsync(cancellationToken) is { } line)
        {
            if (
                TryParse(line) is not { ValueKind: JsonValueKind.Object } json
                || json.Text("message_type") is not ("status" or "summary")
            )
            {
                complained(line);
                continue;
            }
            var work = json.Number("bytes_done") + json.Number("files_done");
            if (json.Text("message_type") == "summary")
                result = new()
                {
                    Id = json.Text("snapshot_id"),
                    Bytes = json.Number("total_bytes_processed"),
                    AddedBytes = json.Number("data_added"),
                };
            else if (work > last)
                progressed(json.Number("bytes_done"), json.Number("total_bytes"));
            last = Math.Max(last, work);
        }
        return result;
    }

    /// <summary>The first message and the fatal one, as sentences; null if there is none.</summary>
    public static string? Summarize(string messages)
    {
        var lines = messages
            .Split('\n', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries)
            .Where(line => !line.Contains("signal interrupt received", StringComparison.Ordinal))
            .ToList();
        var chosen = lines
            .Take(1)
            .Union(lines.Where(line => line.StartsWith("Fatal:", StringComparison.Ordinal)).Take(1));
        return lines.Count == 0 ? null : string.Join(' ', chosen.Select(AsSentence));

        static string AsSentence(string line)
        {
            if (TryParse(line) is { ValueKind: JsonValueKind.Object } json && json.Text("item").Length > 0)
                line =
                    $"it can't read {json.Text("item")}, which may be gone, or belong to a user outside the instance";
            else if (TryParse(line) is { ValueKind: JsonValueKind.Object } exit && exit.Text("message").Length > 0)
                line = exit.Text("message");
            var text = string.Concat(
                line.Replace("Fatal: ", "", StringComparison.Ordinal).Where(c => !char.IsControl(c)).Take(MaxLineLength)
            );
            return $"{text.TrimEnd('.')}.";
        }
    }

    public static JsonElement? TryParse(string text)
    {
        try
        {
            return JsonElement.Parse(text);
        }
        catch (JsonException)
        {
            return null;
        }
    }

    public static string Text(this JsonElement json, string name) =>
        json.TryGetProperty(name, out var value) && value.ValueKind == JsonValueKind.String ? value.GetString()! : "";

    /// <summary>0 if it has no valid time.</summary>
    public static long UnixMs(this JsonElement json) =>
        json.TryGetProperty("time", out var value)
        && value.ValueKind == JsonValueKind.String
        && value.TryGetDateTimeOffset(out var time)
            ? time.ToUnixTimeMilliseconds()
            : 0;

    public static long Number(this JsonElement json, string name) =>
        json.TryGetProperty(name, out var value)
        && value.ValueKind == JsonValueKind.Number
        && value.TryGetInt64(out var number)
            ? number
            : 0;
}
