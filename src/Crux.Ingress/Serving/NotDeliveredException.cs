namespace Crux.Ingress.Serving;

/// <summary>An instance took no connection, so it has not seen the request.</summary>
internal sealed class NotDeliveredException(string message) : IOException(message);
