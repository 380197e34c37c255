using System.Text;

namespace Crux.Plumbing;

/// <summary>How a child process has ended, and what it wrote.</summary>
/// <param name="OutputBytes">Its standard output.</param>
/// <param name="Errors">Its standard error.</param>
public sealed record ChildResult(int ExitCode, byte[] OutputBytes, string Errors)
{
    public string Output => Encoding.UTF8.GetString(OutputBytes);
}
