namespace Crux.Cli.Files;

/// <summary>How to start an artifact.</summary>
/// <param name="Exec">The program, or a plugin's assembly, relative to the unpacked archive.</param>
/// <param name="Function">A plugin's method; empty for a process.</param>
/// <param name="SelfRegistering">Whether it hosts a service with Crux.Client.</param>
internal sealed record EntryPoint(string Exec, string Function, bool SelfRegistering);
