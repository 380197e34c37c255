namespace Crux.Khan.Model;

/// <summary>The <c>ask</c> line of a route: the service that decides whether a request may pass.</summary>
/// <param name="Service">Its full name.</param>
/// <param name="Target">The path and the query at which it is asked.</param>
/// <param name="Port">The name of one of its ports; empty for the first.</param>
/// <param name="Copied">The headers of its answer that the route's service gets.</param>
public sealed record AskLine(string Service, string Target, string Port, IReadOnlyList<string> Copied);
