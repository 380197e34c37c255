using Crux.Contracts.Instances;
using Crux.Launcher.Launching;

namespace Crux.Daemon.Check;

/// <summary>Starts one real instance, with the rights of whoever runs the check.</summary>
internal static class InstanceCheck
{
    private const string Name = "instance";

    /// <param name="isRepeatedAsRoot">Whether the caller will also run it as root.</param>
    public static async Task<Finding> LookAsync(bool isRepeatedAsRoot = false)
    {
        DirectoryInfo folder;
        try
        {
            folder = Directory.CreateTempSubdirectory("crux-check-");
        }
        catch (Exception problem) when (problem is IOException or UnauthorizedAccessException)
        {
            // A node does not need that folder.
            return Finding.Warn(
                Name,
                $"No test instance was started, because this user can't write to {Path.GetTempPath()}. Name another folder in TMPDIR."
            );
        }
        try
        {
            var warnings = await InstanceTrial.RunAsync(folder.FullName);
            // The installed launcher runs as root, so what this user lacks says nothing about it.
            if (!Environment.IsPrivilegedProcess)
                return WithoutRoot(isRepeatedAsRoot);
            return warnings.Count == 0
                ? Finding.Ok(Name, "A test instance ran with its own uid, mounts and limits.")
                : Finding.Warn(Name, $"A test instance ran. {string.Join(' ', warnings)}");
        }
        catch (Exception problem)
            when (problem is InstanceRefusedException or IOException or UnauthorizedAccessException)
        {
            return Finding.Fail(
                Name,
                $"A test instance failed. {problem.Message} The launcher needs sh, cat and util-linux, and as root its usual capabilities."
            );
        }
    }

    public static Finding WithoutRoot(bool isRepeatedAsRoot) =>
        Finding.Ok(
            Name,
            isRepeatedAsRoot
                ? $"A test instance ran as user {Environment.UserName}."
                : "A test instance ran as this user. Run the check as root to try uids, mounts and limits too."
        );
}
