using System.CommandLine;

namespace Crux.Cli.Running;

/// <summary>Where a command puts the files that it makes.</summary>
internal static class OutOption
{
    /// <summary>A folder; without it the one where the command runs.</summary>
    public static Option<string> Folder() =>
        new Option<string>("--out") { Description = "The folder to put both files into", HelpName = "DIR", DefaultValueFactory = _ => "." };

    /// <summary>One file, which must be named.</summary>
    public static Option<string> File(string description) =>
        new Option<string>("--out") { Description = description, HelpName = "FILE", Required = true };
}
