namespace Crux.Scheduling;

/// <summary>A question to proctor has no answer. The message is for the operator.</summary>
public sealed class RefusalException(string message) : Exception(message);
