using Crux.Cli.Files;
using Crux.Monitoring;

namespace Crux.Cli.Monitoring;

/// <summary>One measurement of many, with its own warnings.</summary>
internal sealed record TopSample(TopJson Top, List<string> Warnings);
