using Crux.Operations;

namespace Crux.Cli.Json;

/// <summary><c>crux sim list --json</c>.</summary>
[AnswerOf("sim list")]
internal sealed record SimListJson(SimScenarioJson[] Scenarios);
