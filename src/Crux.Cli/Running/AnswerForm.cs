namespace Crux.Cli.Running;

/// <summary>One form of a command's answer in JSON.</summary>
/// <param name="Type">That of the answer, or of each line of a stream.</param>
internal sealed record AnswerForm(Type Type, bool IsStream);
