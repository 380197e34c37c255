using Crux.Compose;
using Crux.Khan;

namespace Crux.Operations.Lists;

/// <summary>Names a list or a Compose project.</summary>
/// <param name="Target">The path of a list or a Compose file, or the name of an applied list; null if <paramref name="Files"/> or the current folder has the project.</param>
public sealed record ListOrProject(
    string? Target,
    string[] Files,
    string? ProjectName,
    string[] Profiles,
    string[] EnvFiles,
    string[] Skipped
)
{
    /// <summary>The services of the project that are meant; empty for all.</summary>
    public string[] Only { get; init; } = [];

    /// <summary>Whether it names a Compose project, and not a list.</summary>
    /// <param name="mustExist">The argument may also be the name of a list, so it counts only if there is such a file.</param>
    /// <exception cref="Failure">It names a list, and has an option for projects.</exception>
    public bool NamesProject(ICaller caller, bool mustExist = false)
    {
        var path = Target;
        var isYaml =
            Path.GetExtension(path)?.ToLowerInvariant() is ".yaml" or ".yml" && (!mustExist || Exists(caller, path!));
        // A list may have any extension.
        if (Files is [_, ..] || (isYaml && !IsList(path!)))
            return true;
        var option =
            ProjectName is not null ? "--project-name"
            : Profiles.Length > 0 ? "--profile"
            : EnvFiles.Length > 0 ? "--env-file"
            : Skipped.Length > 0 ? "--skip"
            : Only.Length > 0 ? "--only"
            : null;
        return option is { } given
            ? throw new Failure(
                ExitCode.Usage,
                $"{given} is for a Compose file, and '{path}' is none. Name a .yaml file, or use -f."
            )
            : false;
    }

    /// <exception cref="Failure">No file is named, and the current folder has none.</exception>
    public ComposeOptions Read(ICaller caller)
    {
        var further = Files;
        var first = Target
            ?? (
                further.Length > 0
                    ? null
                    : ComposeOptions.DefaultNames.FirstOrDefault(path => Exists(caller, path))
                        ?? throw new Failure(
                            ExitCode.Usage,
                            "This folder has no compose.yaml or docker-compose.yml. Name the file."
                        )
            );
        string[] files = first is null ? further : [first, .. further];

        if (files.Concat(EnvFiles).FirstOrDefault(path => !Exists(caller, path)) is { } missing)
            throw new Failure(ExitCode.Refused, $"There is no file '{missing}'. Check the path.");
        return new([.. files.Select(path => Path.GetFullPath(path))])
        {
            AddsOverride = further.Length == 0,
            ProjectName = ProjectName,
            Profiles = Profiles,
            Skipped = Skipped,
            EnvFiles = [.. EnvFiles.Select(path => Path.GetFullPath(path))],
            Variable = caller.Variable,
            VariableNames = caller.VariableNames,
        };
    }

    private static bool Exists(ICaller caller, string path) => caller.MayRead(path) && File.Exists(path);

    private static bool IsList(string path) =>
        new FileInfo(path) is { Exists: true, Length: > 0 and <= KhanText.MaxBytes }
        && Crux.Placement.KhanFile.TryRead(path, out var text, out _)
        && KhanList.Read(text).Services.Count > 0;
}
