using System.Text.Json.Nodes;
using Crux.Cli.Json;

namespace Crux.Cli.Running;

/// <summary>Collects the one JSON object of a command: its answer, its warnings and its error.</summary>
internal sealed class JsonAnswer
{
    private JsonObject? _answer;

    public List<string> Warnings { get; } = [];

    public ErrorJson? Error { get; private set; }

    public void Set<T>(T answer) => _answer = CruxJson.Node(answer);

    public void Fail(int code, string message) => Error = new(code, message);

    /// <summary>Null if there is neither an answer nor an error.</summary>
    public string? ToText()
    {
        if (_answer is null)
            return Error is null ? null : CruxJson.Text(new ErrorAnswerJson(Error));
        if (Error is not null)
            _answer["error"] = CruxJson.Node(Error);
        _answer["warnings"] = new JsonArray([.. Warnings.Select(text => JsonValue.Create(text))]);
        return CruxJson.Text(_answer);
    }
}
