using Crux.Cli.Json;
using Crux.Protos;

namespace Crux.Cli.Commands;

/// <summary>Which instances are looked for.</summary>
/// <param name="Explains">Whether to list also those that are left out, with the reason.</param>
internal sealed record LookupQuery(string Selector, bool Explains);
