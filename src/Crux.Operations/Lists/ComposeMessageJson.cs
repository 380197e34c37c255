namespace Crux.Operations.Lists;

/// <summary>A remark about one line of a Compose project.</summary>
/// <param name="Kind"><c>note</c>, <c>todo</c> or <c>error</c>.</param>
public sealed record ComposeMessageJson(
    string Kind,
    string File,
    int Line,
    string Service,
    string Topic,
    string Message
);
