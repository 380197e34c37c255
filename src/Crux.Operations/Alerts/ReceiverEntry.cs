using Crux.Monitoring.Alerts;

namespace Crux.Operations.Alerts;

/// <summary>What <c>crux alert add</c> is given. It is no record, whose text would have the URL.</summary>
/// <param name="url">Or a dash, for standard input.</param>
/// <param name="type">Null for the one that the URL shows.</param>
public sealed class ReceiverEntry(string name, string url, ReceiverType? type, AlertChoice choice)
{
    public string Name => name;

    public string Url { get; set; } = url;

    public ReceiverType? Type => type;

    public AlertChoice Choice => choice;
}
