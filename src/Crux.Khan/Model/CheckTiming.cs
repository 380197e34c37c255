namespace Crux.Khan.Model;

/// <summary>The end of a <c>check</c> line. Zero means that the line doesn't say.</summary>
/// <param name="Timeout">How long one check may take.</param>
/// <param name="Failures">So many failures in a row make the instance unhealthy.</param>
/// <param name="StartPeriod">How long the program may need before the check passes for the first time.</param>
public readonly record struct CheckTiming(TimeSpan Period, TimeSpan Timeout, int Failures, TimeSpan StartPeriod);
