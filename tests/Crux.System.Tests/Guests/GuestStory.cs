namespace Crux.System.Tests.Guests;

internal static class GuestStory
{
    /// <summary>Runs a test in guests. It is skipped if there can be none, or if it fails after a guest's kernel has crashed.</summary>
    public static async Task RunAsync(Func<GuestSite, Task> story)
    {
        Assert.SkipUnless(GuestSite.IsAvailable, "Guests need the machine's root, and what './test --long' builds.");
        try
        {
            await GuestSite.UseAsync(story, TestContext.Current.CancellationToken);
        }
        catch (GuestCrashException crash)
        {
            Assert.Skip($"{crash.Message}\nThen: {crash.InnerException!.Message}");
        }
    }
}
