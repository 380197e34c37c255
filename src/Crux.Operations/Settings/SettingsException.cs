namespace Crux.Operations.Settings;

/// <summary>A file of settings can't be read.</summary>
/// <param name="problem">A clause without a full stop.</param>
public sealed class SettingsException(long line, string problem) : Exception($"line {line}: {problem.TrimEnd('.')}")
{
    public SettingsException WithHint(string hint) => new(line, $"{problem.TrimEnd('.')}. {hint}");
}
