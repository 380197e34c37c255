using System.CommandLine;
using Crux.Compose;
using Crux.Khan;

namespace Crux.Cli.Compose;

/// <summary>The options with which a command names a Compose project. They are those of <c>docker compose</c>.</summary>
internal sealed class ProjectOptions
{
    private readonly Argument<string?> _path;
    private readonly Option<string[]> _files = new("--file", "-f")
    {
        Description = "A Compose file; a later one overrides the earlier ones",
        HelpName = "FILE",
    };
    private readonly Option<string?> _name = new("--project-name", "-p")
    {
        Description = "The Compose project's name. Default: its 'name', or its folder's",
        HelpName = "NAME",
    };
    private readonly Option<string[]> _profiles = new("--profile")
    {
        Description = "Also run the Compose services of this profile",
        HelpName = "NAME",
    };
    private readonly Option<string[]> _envFiles = new("--env-file")
    {
        Description = "Read Compose's variables from this file, in place of .env",
        HelpName = "FILE",
    };

    /// <param name="isRequired">Otherwise the project in the current folder is meant.</param>
    public ProjectOptions(Command command, string argument, string description, bool isRequired = true)
    {
        _path = UnsetVariable.Refuse(
            new Argument<string?>(argument) { Description = description, Arity = ArgumentArity.ZeroOrOne }
        );
        command.Add(_path);
        foreach (var option in new Option[] { _files, _name, _profiles, _envFiles })
            command.Add(option);
        command.Validators.Add(result =>
        {
            if (
                isRequired
                && result.GetResult(_path) is not { Tokens.Count: > 0 }
                && result.GetResult(_files) is not { Implicit: false }
            )
                result.AddError($"Required argument missing for command: '{command.Name}'.");
        });
    }

    /// <summary>The argument as it was typed.</summary>
    public string PathIn(CommandRun run) => run.Parsed.GetValue(_path)!;

    /// <summary>Whether the command line names a Compose project, and not a list.</summary>
    /// <param name="mustExist">The argument may also be the name of a list, so it counts only if there is such a file.</param>
    /// <exception cref="Failure">It names a list, and has an option for projects.</exception>
    public bool NamesProject(CommandRun run, bool mustExist = false)
    {
        var path = run.Parsed.GetValue(_path);
        var isYaml =
            Path.GetExtension(path)?.ToLowerInvariant() is ".yaml" or ".yml" && (!mustExist || Exists(run, path!));
        // A list may have any extension.
        if (run.Parsed.GetValue(_files) is [_, ..] || (isYaml && !IsList(path!)))
            return true;
        return
            new Option[] { _name, _profiles, _envFiles }.FirstOrDefault(option =>
                run.Parsed.GetResult(option) is { Implicit: false }
            )
                is { } given
            ? throw new Failure(
                ExitCode.Usage,
                $"{given.Name} is for a Compose file, and '{path}' is none. Name a .yaml file, or use -f."
            )
            : false;
    }

    /// <exception cref="Failure">No file is named, and the current folder has none.</exception>
    public ComposeOptions Read(CommandRun run)
    {
        var parsed = run.Parsed;
        var further = parsed.GetValue(_files) ?? [];
        var first = parsed.GetValue(_path)
            ?? (
                further.Length > 0
                    ? null
                    : ComposeOptions.DefaultNames.FirstOrDefault(path => Exists(run, path))
                        ?? throw new Failure(
                            ExitCode.Usage,
                            "This folder has no compose.yaml or docker-compose.yml. Name the file."
                        )
            );
        string[] files = first is null ? further : [first, .. further];
        var envFiles = parsed.GetValue(_envFiles) ?? [];
        if (files.Concat(envFiles).FirstOrDefault(path => !Exists(run, path)) is { } missing)
            throw new Failure(ExitCode.Refused, $"There is no file '{missing}'. Check the path.");
        return new([.. files.Select(path => Path.GetFullPath(path))])
        {
            AddsOverride = further.Length == 0,
            ProjectName = parsed.GetValue(_name),
            Profiles = parsed.GetValue(_profiles) ?? [],
            EnvFiles = [.. envFiles.Select(path => Path.GetFullPath(path))],
            Variable = run.Terminal.Variable,
        };
    }

    private static bool Exists(CommandRun run, string path) =>
        run.Terminal.Caller?.HasSent(path) != false && File.Exists(path);

    private static bool IsList(string path) =>
        new FileInfo(path) is { Exists: true, Length: > 0 and <= KhanText.MaxBytes }
        && Crux.Placement.KhanFile.TryRead(path, out var text, out _)
        && KhanList.Read(text).Services.Count > 0;
}
