namespace Crux.Operations;

/// <summary>What an operator's key has seen of one flock.</summary>
/// <param name="Root">Stands for its root key, as in <c>crux operator list</c>.</param>
/// <param name="RosterSequence">Of the newest order about its operators; 0 where there was none.</param>
/// <param name="RulesSequence">The same about its rules.</param>
public sealed record KnownFlock(string Root, ulong RosterSequence, ulong RulesSequence);
