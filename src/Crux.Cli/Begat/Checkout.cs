using System.ComponentModel;
using System.Globalization;
using Crux.Plumbing;

namespace Crux.Cli.Begat;

/// <summary>The git commit that a project's folder has checked out.</summary>
internal sealed record Checkout(string Folder, string Commit, long UnixSeconds)
{
    /// <summary>Null if the folder is in no repository, or git is missing.</summary>
    public static async Task<Checkout?> FindAsync(string folder, CancellationToken cancellationToken)
    {
        var output = await RunGitAsync(
            folder,
            ["log", "-1", "--no-show-signature", "--format=%H %ct"],
            cancellationToken
        );
        return
            output?.Trim().Split(' ') is [var commit, var time]
            && long.TryParse(time, CultureInfo.InvariantCulture, out var seconds)
            ? new(folder, commit, seconds)
            : null;
    }

    /// <summary>Whether this commit came before another. Their times decide only if neither is known here to descend from the other.</summary>
    public async Task<bool> IsBeforeAsync(string commit, long unixSeconds, CancellationToken cancellationToken)
    {
        // The other commit comes from the flock, and must not be read as an option.
        if (commit == Commit || !commit.All(char.IsAsciiHexDigit) || await IsAncestorAsync(commit, Commit))
            return false;
        return UnixSeconds < unixSeconds || await IsAncestorAsync(Commit, commit);

        async Task<bool> IsAncestorAsync(string earlier, string later) =>
            await RunGitAsync(Folder, ["merge-base", "--is-ancestor", earlier, later], cancellationToken) is not null;
    }

    /// <summary>What git printed; null if it failed.</summary>
    private static async Task<string?> RunGitAsync(
        string folder,
        string[] arguments,
        CancellationToken cancellationToken
    )
    {
        try
        {
            var git = await ChildProcess.RunAsync(new("git", ["-C", folder, .. arguments]), cancellationToken);
            return git.ExitCode == 0 ? git.Output : null;
        }
        catch (Win32Exception)
        {
            return null;
        }
    }
}
