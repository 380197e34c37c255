namespace Crux.Ingress.Forwarding;

/// <summary>An instance took no connection, so it has not seen the request.</summary>
internal sealed class NotDeliveredException(string message, Ending ending) : IOException(message)
{
    public Ending Ending => ending;
}
