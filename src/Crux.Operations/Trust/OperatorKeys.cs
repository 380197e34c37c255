using Crux.Machines.Flock.Authority;
using Crux.Node.Security;
using Crux.Operations.Flock;

namespace Crux.Operations.Trust;

/// <summary>Creates operators' keys. It needs no node.</summary>
public static class OperatorKeys
{
    public static Task<Outcome<OperatorKeyJson>> CreateAsync(
        Session session,
        NewKeyFiles files,
        CancellationToken cancellationToken
    ) => Task.FromResult<Outcome<OperatorKeyJson>>(MakePair(files.Name, files.Folder));

    /// <summary>Makes a key file, readable by its owner alone.</summary>
    /// <param name="heading">From <see cref="KnownFlocks.HeadingFor"/>.</param>
    /// <exception cref="Failure">It can't be written, or something is there; the message says what to do.</exception>
    public static OperatorKey Make(string path, string heading = "")
    {
        if (Path.Exists(path))
            throw new Failure(
                ExitCode.Refused,
                $"{path} is there already, and is not overwritten. Choose another NAME, or move it away."
            );
        var key = OperatorKey.Create();
        try
        {
            key.Write(path, heading);
            return key;
        }
        catch (Exception problem) when (problem is IOException or UnauthorizedAccessException)
        {
            key.Dispose();
            throw new Failure(ExitCode.Refused, $"{path} can't be written: {problem.Message} Name another folder.");
        }
    }

    private static OperatorKeyJson MakePair(string name, string folder)
    {
        if (OperatorRoster.Empty.With(new(name, 1, OperatorRole.View), out var problem) is null)
            throw new Failure(ExitCode.Usage, problem!);
        if (!Directory.Exists(folder))
            throw new Failure(
                ExitCode.Refused,
                $"There is no folder {Path.GetFullPath(folder)}. Make it with 'mkdir -m 700 -p {folder}'."
            );
        var path = Path.GetFullPath(Path.Combine(folder, $"{name}.operator"));
        var publicPath = $"{path}.pub";
        if (Path.Exists(publicPath))
            throw new Failure(
                ExitCode.Refused,
                $"{publicPath} is there already, and is not overwritten. Choose another NAME, or move it away."
            );
        using var key = Make(path);
        key.WritePublic(publicPath);
        var answer = new OperatorKeyJson(name, path, publicPath, OperatorRoster.KeyOf(key.PublicKey).ToString());
        return answer;
    }

    /// <summary>Where the key of a new operator is made, if the caller has named none.</summary>
    /// <exception cref="Failure">The caller is a request of the API, and the key would stay on the server's machine.</exception>
    public static string PathOfNew(ICaller caller, string name) =>
        caller.IsRemote
            ? throw new Failure(
                ExitCode.Usage,
                $"The API makes no keys. Run 'crux operator key {name}', and send the content of {name}.operator.pub as 'key'."
            )
            : Path.GetFullPath($"{name}.operator");
}
