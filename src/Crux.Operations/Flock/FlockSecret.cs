using Crux.Node.Security;

namespace Crux.Operations.Flock;

/// <summary>Creates a new flock's file and its root key. It needs no node.</summary>
public static class FlockSecret
{
    public static Task<Outcome<SecretJson>> CreateAsync(
        Session session,
        NewKeyFiles files,
        CancellationToken cancellationToken
    ) => Task.FromResult<Outcome<SecretJson>>(Make(files.Name, files.Folder));

    private static SecretJson Make(string name, string folder)
    {
        var (flockPath, keyPath) = (
            Path.GetFullPath(Path.Combine(folder, $"{name}.flock")),
            Path.GetFullPath(Path.Combine(folder, $"{name}.operator"))
        );
        if (!Directory.Exists(folder))
            throw new Failure(
                ExitCode.Refused,
                $"There is no folder {Path.GetFullPath(folder)}. Make it with 'mkdir -m 700 -p {folder}'."
            );
        // Both are looked for first: a pair of which one half is old opens nothing.
        foreach (var path in new[] { flockPath, keyPath })
        {
            if (Path.Exists(path))
                throw new Failure(
                    ExitCode.Refused,
                    $"{path} is there already, and is not overwritten: a lost secret locks its flock out. Choose another NAME, or move it away."
                );
        }
        using var key = OperatorKey.Create();
        var flock = FlockFile.Create(key.PublicKey);
        var isKeyMine = false;
        try
        {
            key.Write(keyPath);
            isKeyMine = true;
            flock.Write(flockPath);
        }
        catch (Exception problem) when (problem is IOException or UnauthorizedAccessException)
        {
            // Half a pair would stand in the way of the next try. But a key that was in the way is of another who came in the same moment, and its only copy.
            if (isKeyMine)
                File.Delete(keyPath);
            throw new Failure(
                ExitCode.Refused,
                $"The files can't be written to {Path.GetFullPath(folder)}: {problem.Message} Name another folder with --out."
            );
        }
        var answer = new SecretJson(name, flockPath, keyPath, flock.Fingerprint);
        return answer;
    }
}
