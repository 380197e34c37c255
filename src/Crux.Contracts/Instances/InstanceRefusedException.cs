namespace Crux.Contracts.Instances;

/// <summary>This node can't do what was asked for an instance. The message says why, and what to do.</summary>
public sealed class InstanceRefusedException(string message, Exception? cause = null) : Exception(message, cause);
