using Crux.Cli.Text;

namespace Crux.Cli.Running;

/// <summary>Runs another command of <c>crux</c> in this process, and returns its exit code.</summary>
internal delegate Task<int> RunCommandLine(
    IReadOnlyList<string> words,
    Terminal terminal,
    CancellationToken cancellationToken
);
