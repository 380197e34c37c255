using Crux.Cli.Text;
using Crux.Operations;

namespace Crux.Cli.Running;

/// <summary>Where the result of an operation goes: to a terminal, or into a response of the API.</summary>
internal interface IReply : ICaller
{
    /// <summary>Set for a terminal over a WebSocket.</summary>
    IRemoteTerminal? RemoteTerminal => null;

    /// <summary>For an answer that is bytes, in place of any other.</summary>
    Stream OpenOutput();

    /// <summary>Gives the one answer. Only the form that the reader wants is made.</summary>
    void Answer<T>(Func<T> json, Action<Terminal> text);

    /// <summary>Sends one answer of many at once.</summary>
    void Tell<T>(Func<T> json, Action<Terminal> text);

    /// <summary>Says why there is no answer, or not a whole one. Returns the exit code.</summary>
    int Fail(int code, string message);

    /// <summary>A reply that keeps what it gets, so that <see cref="Replace"/> can compare it with the last.</summary>
    IReply StartDraft();

    /// <summary>Sends a draft in place of the last one, if they differ.</summary>
    void Replace(IReply draft);
}
