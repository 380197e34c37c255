namespace Crux.Operations;

/// <summary>Names the commands, such as <c>node drain</c>, that print this record with <c>--json</c>. The reference lists its keys under them.</summary>
[AttributeUsage(AttributeTargets.Class, AllowMultiple = true)]
public sealed class AnswerOfAttribute(params string[] commands) : Attribute
{
    public IReadOnlyList<string> Commands => commands;

    /// <summary>For a command with several forms of answer: when it gives this one, such as <c>with --follow</c>.</summary>
    public string When { get; set; } = "";
}
