using Crux.Compose;

namespace Crux.Operations.Lists;

/// <summary>Lets the file of a list or of a Compose project stand for its name.</summary>
public static class ListFileNames
{
    /// <summary>The name of the list; null unless <paramref name="typed"/> is such a file.</summary>
    /// <exception cref="Failure">The Compose file can't be read.</exception>
    public static string? Find(Session session, string typed)
    {
        var source = new ListOrProject(typed, Files: [], ProjectName: null, Profiles: [], EnvFiles: [], Skipped: []);
        if (source.NamesProject(session.Caller, mustExist: true))
            return Translation.ListNameOf(ProjectList.Identify(session, source.Read(session.Caller)));

        // A service may have the name of any file in this folder, such as that of its own program.
        var looksLikeFile = AppliedLists.HasExtension(typed) || !NameRules.Holds(typed);
        var isFile = looksLikeFile && typed.Length > 0 && session.Caller.MayRead(typed) && File.Exists(typed);
        return isFile ? Path.GetFileNameWithoutExtension(typed) : null;
    }
}
