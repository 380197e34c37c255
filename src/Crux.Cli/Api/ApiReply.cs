using System.Text;
using Crux.Cli.Json;
using Crux.Cli.Running;
using Crux.Cli.Text;
using Crux.Operations;

namespace Crux.Cli.Api;

/// <summary>A request as the caller of an operation. It keeps the answer, and passes the lines of a stream on.</summary>
/// <param name="input">What the request has brought as standard input.</param>
internal sealed class ApiReply(ApiRoute route, RequestFolder folder, string input) : IReply
{
    private readonly JsonAnswer _answer = new();
    private string? _view;
    private string? _lastDraft;

    /// <summary>Null unless the response is a stream.</summary>
    public LineStream? Lines { get; set; }

    public IRemoteTerminal? RemoteTerminal { get; set; }

    /// <summary>For a route of archives: the request's body and the response's.</summary>
    public (Stream Input, Stream Output)? Bodies { get; set; }

    public ErrorJson? Error => _answer.Error;

    public bool IsProgram => true;

    public bool IsRemote => true;

    public bool CanConfirm => false;

    /// <summary>The answer, with paths as the caller has named them; null if there is none.</summary>
    public string? ToText() => _view ?? (_answer.ToText() is { } text ? folder.Shorten(text) : null);

    public void Answer<T>(Func<T> json, Action<Terminal> text)
    {
        if (route.Kind == RouteKind.View)
            _view = DashboardJson.Text(json()!);
        else
            _answer.Set(json());
    }

    public void Tell<T>(Func<T> json, Action<Terminal> text) => Lines?.Write(CruxJson.Text(json()));

    public int Fail(int code, string message)
    {
        _answer.Fail(code, route.Kind == RouteKind.View ? message : NextStep.Ensure(message, code, route.Verb));
        return code;
    }

    public IReply StartDraft() => new ApiReply(route, folder, input);

    public void Replace(IReply draft)
    {
        var text = ((ApiReply)draft).ToText();
        if (text != _lastDraft)
            Lines?.Write(text);
        _lastDraft = text;
    }

    public void Warn(string text) => _answer.Warnings.Add(text);

    public void Report(string line) { }

    public void Log(string line) => Lines?.Write(CruxJson.Text(new WarningJson(line.TrimStart('!', ' '))));

    public void LogWarning(string text) => Log(text);

    public IProgressDisplay StartProgress() => new NoProgress();

    public Task<bool> ConfirmAsync(string question, CancellationToken cancellationToken) => Task.FromResult(false);

    public Stream OpenInput() => Bodies?.Input ?? new MemoryStream(Encoding.UTF8.GetBytes(input));

    public Stream OpenOutput() => Bodies?.Output ?? Stream.Null;

    // The variables of this process stay hidden: Compose would put them into a list, and PATH would find a builder.
    public string? Variable(string name) => null;

    public bool MayRead(string path) => folder.Has(path);
}
