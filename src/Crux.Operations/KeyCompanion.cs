using System.Text;
using Crux.Plumbing;

namespace Crux.Operations;

/// <summary>A file of lines beside an operator's key. It is no secret, but whoever may change it says what the operator believes.</summary>
internal sealed record KeyCompanion(string Path)
{
    /// <summary>The longest: 10,000 nodes and more.</summary>
    public const int MaxBytes = 2 << 20;

    /// <summary>Its lines; none where there is no file.</summary>
    /// <param name="remedy">How to begin anew, as the end of a sentence.</param>
    /// <exception cref="Failure">It can't be used; the message says what to do.</exception>
    public string[] ReadLines(string remedy)
    {
        if (!File.Exists(Path))
            return [];
        try
        {
            if ((File.GetUnixFileMode(Path) & (UnixFileMode.GroupWrite | UnixFileMode.OtherWrite)) != 0)
                throw new Failure(ExitCode.Refused, $"{Path} can be changed by others than its owner. Run 'chmod 600 {Path}'.");
            if (new FileInfo(Path).Length > MaxBytes)
                throw new Failure(ExitCode.Refused, $"{Path} is longer than {MaxBytes} bytes: {remedy}.");
            return File.ReadAllLines(Path);
        }
        catch (Exception problem) when (problem is IOException or UnauthorizedAccessException)
        {
            throw new Failure(ExitCode.Refused, $"{Path} can't be read: {problem.Message} Give it to the key's owner.");
        }
    }

    /// <summary>Replaces it, whole or not at all.</summary>
    /// <exception cref="Failure">It can't be written.</exception>
    public void WriteLines(IEnumerable<string> lines)
    {
        try
        {
            DurableFile.Replace(Path, Encoding.ASCII.GetBytes(string.Concat(lines.Select(line => line + '\n'))));
        }
        catch (Exception problem) when (problem is IOException or UnauthorizedAccessException)
        {
            throw new Failure(ExitCode.Refused,
                $"{Path} can't be written: {problem.Message.TrimEnd('.')}. Check the folder's permissions and free space.");
        }
    }
}
