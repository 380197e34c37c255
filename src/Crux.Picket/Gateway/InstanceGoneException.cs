namespace Crux.Picket.Gateway;

/// <summary>The instance that a route names has stopped, or is stopping.</summary>
internal sealed class InstanceGoneException(string message) : IOException(message);
