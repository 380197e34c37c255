namespace Crux.Gateway;

/// <summary>The instance that a route names has stopped, or is stopping.</summary>
public sealed class InstanceGoneException(string message) : IOException(message);
