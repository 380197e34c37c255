using System.ComponentModel;
using Crux.Plumbing;

namespace Crux.Operations.Files;

/// <summary>The output of <c>dotnet publish</c> for a C# project that was named in place of a program. Disposing it deletes the output.</summary>
internal sealed class ProjectBuild : IDisposable
{
    public string Folder { get; } = Directory.CreateTempSubdirectory("crux-build-").FullName;

    /// <summary>Builds a project file, or a directory that holds exactly one; null for any other path.</summary>
    public static async Task<ProjectBuild?> TryRunAsync(
        string path,
        ICaller caller,
        CancellationToken cancellationToken
    )
    {
        if (
            (Directory.Exists(path) ? Directory.GetFiles(path, "*.csproj") : [path]) is not [var project]
            || Path.GetExtension(project) != ".csproj"
        )
            return null;
        var build = new ProjectBuild();
        try
        {
            caller.Log($"Building {project}");
            await build.RunAsync(project, caller, cancellationToken);
            return build;
        }
        catch
        {
            build.Dispose();
            throw;
        }
    }

    public void Dispose() => Directory.Delete(Folder, recursive: true);

    private async Task RunAsync(string project, ICaller caller, CancellationToken cancellationToken)
    {
        // A build server would keep the pipe open.
        string[] arguments =
        [
            "publish",
            Path.GetFullPath(project),
            "-o",
            Folder,
            "-v",
            "quiet",
            "--nologo",
            "--disable-build-servers",
        ];
        ChildResult dotnet;
        try
        {
            dotnet = await ChildProcess.RunAsync(new("dotnet", arguments), cancellationToken);
        }
        catch (Win32Exception)
        {
            throw new Failure(
                ExitCode.Refused,
                "Building a project needs the .NET SDK on PATH. Install it, or name the output of 'dotnet publish'."
            );
        }
        if (dotnet.Output + dotnet.Errors is { Length: > 0 } printed)
            caller.Log(printed.TrimEnd('\n'));
        if (dotnet.ExitCode != 0)
            throw new Failure(
                ExitCode.No,
                $"{project} does not build; the errors are above. Nothing was published. Correct them, and publish again."
            );
    }
}
