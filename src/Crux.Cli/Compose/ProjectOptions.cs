using System.CommandLine;
using Crux.Cli.Running;
using Crux.Operations.Lists;

namespace Crux.Cli.Compose;

/// <summary>The options with which a command names a Compose project. Most are those of <c>docker compose</c>.</summary>
internal sealed class ProjectOptions
{
    private readonly Argument<string?> _path;
    private readonly string? _whenMissing;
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
    private readonly Option<string[]>? _skipped;

    private Option<string[]>? _only;

    /// <param name="isRequired">Otherwise the project in the current folder is meant.</param>
    /// <param name="canSkip">False for a command that takes the project as a whole.</param>
    public ProjectOptions(
        Command command,
        string argument,
        string description,
        bool isRequired = true,
        bool canSkip = true
    )
    {
        _path = new Argument<string?>(argument) { Description = description, Arity = ArgumentArity.ZeroOrOne };
        command.Add(_path);
        foreach (var option in new Option[] { _files, _name, _profiles, _envFiles })
            command.Add(option);
        if (canSkip)
        {
            _skipped = new("--skip")
            {
                Description = "Leave this Compose service out; may be repeated",
                HelpName = "SERVICE",
            };
            command.Add(_skipped);
        }
        _whenMissing = isRequired ? $"Required argument missing for command: '{command.Name}'." : null;
    }

    /// <summary>Lets the command take single services of the project.</summary>
    public void AddOnly(Command command)
    {
        _only = new("--only")
        {
            Description = "Apply only this Compose service, and leave the others as they run; may be repeated",
            HelpName = "SERVICE",
        };
        command.Add(_only);
    }

    public ListOrProject Read(Values values) =>
        _whenMissing is not null && !values.Has(_path) && !values.Has(_files)
            ? throw Values.Misuse(_whenMissing)
            : new(
                values.GetNonEmpty(_path),
                values.Get(_files) ?? [],
                values.Get(_name),
                values.Get(_profiles) ?? [],
                values.Get(_envFiles) ?? [],
                _skipped is null ? [] : values.Get(_skipped) ?? []
            )
            {
                Only = _only is null ? [] : values.Get(_only) ?? [],
            };
}
