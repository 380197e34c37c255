namespace Crux.Khan.Model;

/// <summary>When a process that exits is started again.</summary>
public enum RestartRule
{
    /// <summary>Whatever its exit code.</summary>
    Always,

    /// <summary>Unless its exit code is 0.</summary>
    OnFailure,

    /// <summary>Not at all.</summary>
    Never,
}
