namespace Crux.Cli.Api;

/// <summary>How a route takes its request.</summary>
internal enum RouteKind
{
    /// <summary>Parameters in the query, or in a JSON object.</summary>
    Command,

    /// <summary>The same, with a list's text in place of its file.</summary>
    List,

    /// <summary>The body is the command's file.</summary>
    Upload,

    /// <summary>The body of a PUT, or of the answer to a GET, is a tar archive.</summary>
    Archive,

    /// <summary>A WebSocket.</summary>
    Terminal,

    /// <summary>A question of the dashboard, which the command line does not have.</summary>
    View,
}
