namespace Crux.Operations.Monitoring;

/// <summary>One measurement of many, with its own warnings.</summary>
public sealed record TopSample(TopJson Top, List<string> Warnings);
