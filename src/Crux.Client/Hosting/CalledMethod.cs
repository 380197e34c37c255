namespace Crux.Client.Hosting;

/// <summary>What a request calls, as rules see it.</summary>
/// <param name="Path">Spelt as the proto does.</param>
/// <param name="Target">Which of the process's services it is a call of.</param>
/// <param name="IsPage">Whether it is no call of gRPC: then it is for a route of the application's, or for nobody.</param>
internal readonly record struct CalledMethod(string Path, int Target, bool IsPage = false)
{
    /// <summary>Whether it has a guard of its own, for callers that no rule speaks of: <see cref="LifecycleService"/>.</summary>
    public bool IsGuarded => !IsPage && Path == CallerRules.QuitPath;

    /// <summary>What these rules say of it.</summary>
    public TrustVerdict By(CallerRules rules) => IsPage ? rules.JudgePage(Path) : rules.Judge(Path);
}
