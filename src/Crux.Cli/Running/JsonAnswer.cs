using System.Text.Json.Nodes;
using Crux.Cli.Json;

namespace Crux.Cli.Running;

/// <summary>Collects the one JSON object of a command: its answer, its warnings and its error.</summary>
internal sealed class JsonAnswer
{
    private string? _answer;

    public List<string> Warnings { get; } = [];

    public ErrorJson? Error { get; private set; }

    /// <param name="answer">It has no key <c>error</c> or <c>warnings</c>.</param>
    public void Set<T>(T answer) => _answer = CruxJson.TextOfAny(answer!);

    public void Fail(int code, string message) => Error = new(code, message);

    /// <summary>Null if there is neither an answer nor an error.</summary>
    public string? ToText()
    {
        if (_answer is null)
            return Error is null ? null : CruxJson.Text(new ErrorAnswerJson(Error));
        var notes = new JsonObject();
        if (Error is not null)
            notes["error"] = JsonNode.Parse(CruxJson.Text(Error));
        notes["warnings"] = new JsonArray([.. Warnings.Select(text => JsonValue.Create(text))]);
        // The two objects are joined as text, because an answer may have megabytes.
        var tail = CruxJson.Text(notes);
        return _answer == "{}" ? tail : string.Concat(_answer.AsSpan(..^1), ",", tail.AsSpan(1));
    }
}
