using Crux.Node;
using Crux.Node.Security;

namespace Crux.Daemon.Check;

/// <summary>Whether the node can keep its key, and read what it kept of its flock.</summary>
internal static class StateCheck
{
    private const string Check = "state";

    public static Finding Look(CruxNodeOptions options, FlockFile? file)
    {
        var directory = options.StateDirectory;
        if (string.IsNullOrWhiteSpace(directory))
            return Finding.Fail(Check, "There is no state directory: give --state DIRECTORY.");
        if (DirectoryProbe.Look(directory) is { } problem)
        {
            return Finding.Fail(
                Check, $"{problem}. Where that is the user that runs fulcrum, as root: 'install -d -m 700 -o {Environment.UserName} {Path.GetFullPath(directory)}'; or give another --state.");
        }
        try
        {
            if (options.Problems().Count == 0)
                KeptState.Check(options, file);
            return CruxNode.FindIdentity(directory) is { } id
                ? Finding.Ok(Check, $"{directory} keeps the key of node {id}.")
                : Finding.Ok(Check, $"{directory} can be written; the node's key is made at the first start.");
        }
        catch (NodeStartException unreadable)
        {
            return Finding.Fail(Check, unreadable.Message);
        }
    }
}
