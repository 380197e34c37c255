using Crux.Operations;

namespace Crux.Cli.Running;

/// <summary>Ties a command to its operations, for the command line and the API alike.</summary>
internal interface IBinding
{
    /// <summary>The types of its answers in JSON.</summary>
    IReadOnlyList<AnswerForm> Forms { get; }

    /// <exception cref="Failure">A value can't be used.</exception>
    Call Read(Values values);
}
