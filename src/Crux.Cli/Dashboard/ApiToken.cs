using System.Security.Cryptography;
using System.Text;
using Crux.Operations;
using Crux.Plumbing;

namespace Crux.Cli.Dashboard;

/// <summary>The secret with which scripts call <c>crux api</c>.</summary>
internal static class ApiToken
{
    public const string Variable = "CRUX__API_TOKEN";

    private const int MinLength = 32,
        MaxLength = 256;

    /// <summary>Reads the file, or makes it with a new token; without a file, reads the variable.</summary>
    /// <exception cref="Failure">There is no token, it is too short, or others can read it.</exception>
    public static string Read(string? path, string? variable)
    {
        var text = path is not null
            ? ReadFile(path)
            : variable
                ?? throw new Failure(
                    ExitCode.Usage,
                    $"The API needs a token. Add --token-file FILE, which is made if it is missing, or set {Variable}."
                );
        var token = text.Trim().TrimStart('\uFEFF');
        return
            token.Length is >= MinLength and <= MaxLength
            && token.All(c => char.IsAsciiLetterOrDigit(c) || "-._~+/=".Contains(c, StringComparison.Ordinal))
            ? token
            : throw new Failure(
                ExitCode.Usage,
                $"The token in {path ?? Variable} needs {MinLength} to {MaxLength} letters and digits. 'openssl rand -hex 32' makes one."
            );
    }

    private static string ReadFile(string path)
    {
        const UnixFileMode Others =
            UnixFileMode.GroupRead | UnixFileMode.GroupWrite | UnixFileMode.OtherRead | UnixFileMode.OtherWrite;
        try
        {
            if (!Path.Exists(path))
                DurableFile.Create(
                    Path.GetFullPath(path),
                    Encoding.ASCII.GetBytes(RandomNumberGenerator.GetHexString(64, lowercase: true) + "\n")
                );
            if (Directory.Exists(path))
                throw new IOException("It is a folder.");
            if ((File.GetUnixFileMode(path) & Others) != 0)
                throw new Failure(
                    ExitCode.Refused,
                    $"Others can read or change {path}, and its token acts as you. Run 'chmod 600 {path}', or delete it for a new token."
                );
            using var reader = new StreamReader(path);
            var text = new char[2 * MaxLength];
            return new(text, 0, reader.ReadBlock(text));
        }
        catch (Exception problem) when (problem is IOException or UnauthorizedAccessException)
        {
            throw new Failure(
                ExitCode.Refused,
                $"The token file {path} can't be used: {problem.Message} Name another with --token-file."
            );
        }
    }
}
