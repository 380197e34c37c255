using System.Diagnostics;
using System.Globalization;

namespace Crux.Daemon.Tests;

public sealed class PrecedenceTests : IDisposable
{
    private const string Booted = "Step services is done";
    private const string Refused = "keeps the priority that it has";

    private readonly DaemonFiles _files = new();

    [Fact]
    public async Task The_flock_alone_goes_first_where_the_process_may_have_that()
    {
        var own = await NiceAfterAsync(0);
        var isAllowed = own == 0 && await NiceAfterAsync(-10) == -10;
        await using var fulcrum = FulcrumProcess.Start(_files.Directory, _files.Flags("run", 1));
        await fulcrum.Says(Booted);

        if (!isAllowed)
            await fulcrum.Says(Refused);
        // Compiling itself may have made it busy for a second.
        using var timer = new PeriodicTimer(TimeSpan.FromMilliseconds(100));
        using var patience = new CancellationTokenSource(FulcrumProcess.Patience);
        var threads = fulcrum.Threads;
        for (; isAllowed && !threads.Contains(("flock", -10)); threads = fulcrum.Threads)
            await timer.WaitForNextTickAsync(patience.Token);

        Assert.Equal(isAllowed ? [("flock", -10)] : [], threads.Where(thread => thread.Nice != own));
    }

    [Fact]
    public async Task A_priority_that_was_chosen_for_the_process_holds_for_all_of_it()
    {
        await using var fulcrum = FulcrumProcess.StartNicer(5, _files.Directory, _files.Flags("run", 1));
        await fulcrum.Says(Booted);
        await fulcrum.Says(Refused);

        Assert.Equal([await NiceAfterAsync(5)], fulcrum.Threads.Select(thread => thread.Nice).Distinct());
    }

    [Fact]
    public async Task It_can_be_switched_off()
    {
        await using var fulcrum = FulcrumProcess.Start(_files.Directory, _files.Flags("run", 1), ("CRUX__PRECEDENCE", "false"));
        await fulcrum.Says(Booted);

        Assert.Equal([await NiceAfterAsync(0)], fulcrum.Threads.Select(thread => thread.Nice).Distinct());
        Assert.DoesNotContain(Refused, fulcrum.Output, StringComparison.Ordinal);
    }

    public void Dispose() => _files.Dispose();

    // What the kernel lets a program of this user have that asks for so much more.
    private static async Task<int> NiceAfterAsync(int more)
    {
        var start = new ProcessStartInfo("nice", ["-n", more.ToString(CultureInfo.InvariantCulture), "nice"]) { RedirectStandardOutput = true, RedirectStandardError = true };
        using var nice = Process.Start(start)!;
        return int.Parse(await nice.StandardOutput.ReadToEndAsync(TestContext.Current.CancellationToken), CultureInfo.InvariantCulture);
    }
}
