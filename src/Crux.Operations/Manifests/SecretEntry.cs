using Crux.Documents;
using Crux.Operations.Files;

namespace Crux.Operations.Manifests;

/// <summary>A secret to set.</summary>
/// <param name="Path">The file that holds it, or "-" for standard input.</param>
public sealed record SecretEntry(string App, string Key, string Path)
{
    /// <summary>The secret, if the caller has it already; the path is then not read.</summary>
    public string? Text { private get; init; }

    public async Task<string> ReadAsync(ICaller caller, CancellationToken cancellationToken)
    {
        var text = Text ?? await TextInput.ReadAsync(caller, Path, ManifestRules.MaxValueBytes, cancellationToken);

        // A password loses the line ending that echo or an editor added. Several lines, such as a PEM key, stay as they are.
        if (text.TrimEnd('\r', '\n') is var line && !line.Contains('\n', StringComparison.Ordinal))
            text = line;
        return (text.Length == 0 ? "the secret is empty" : ManifestRules.FindProblem(Key, text)) is { } problem
            ? throw new Failure(ExitCode.Refused, $"Nothing was changed: {problem}.")
            : text;
    }
}
