namespace Crux.Gateway;

/// <summary>A service has as many connections on a node as it may. Its instance there has not been called.</summary>
public sealed class ServiceBusyException(string message) : IOException(message);
