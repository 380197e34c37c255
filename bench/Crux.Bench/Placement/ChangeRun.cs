using System.Diagnostics;
using Crux.System.Tests.Lab;

namespace Crux.Bench.Placement;

/// <summary>The figures of one new flock with one size of list. A figure stays null if the run did not get that far.</summary>
internal sealed class ChangeRun(int services)
{
    public int Services => services;

    public bool ChangesOneLine { get; init; }

    public bool ChangesAllLines { get; init; }

    public LineCost? OneLine { get; private set; }

    /// <summary>The time from the start of <c>crux apply</c> until only new processes run.</summary>
    public TimeSpan? AllLines { get; private set; }

    /// <summary>The longest time without a renewal while all lines changed, even if that change did not end.</summary>
    public TimeSpan? LeaseGap { get; private set; }

    /// <summary>Why the run ended early; null if it did not.</summary>
    public string? Problem { get; private set; }

    /// <summary>A flock that hangs or refuses a command gives a <see cref="Problem"/>, and no exception.</summary>
    public async Task MeasureAsync(TimeSpan limit, CancellationToken cancellationToken)
    {
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        deadline.CancelAfter(limit);
        await using var flock = await LabFlock.CreateAsync(ChangeLab.Nodes, cancellationToken);
        var lab = new ChangeLab(flock, services, deadline.Token);
        var step = "starting them";
        try
        {
            await lab.StartAsync();
            step = "changing single lines";
            await LineCost.WarmUpAsync(lab);
            if (ChangesOneLine)
                OneLine = await LineCost.MeasureAsync(lab);
            step = "changing all lines";
            if (ChangesAllLines)
                await ChangeAllAsync(lab);
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            Problem = $"the limit of {limit.TotalSeconds:0} s passed while {step}, waiting for {lab.WaitsFor}";
        }
        catch (Exception failure) when (failure is InvalidOperationException or TimeoutException)
        {
            Console.Error.WriteLine(failure.Message);
            Problem = $"a step failed while {step}; standard error has the reason";
        }
        finally
        {
            await lab.StopAsync();
        }
    }

    private async Task ChangeAllAsync(ChangeLab lab)
    {
        // Only now, because its dean then reports at each renewal, which would blur the cost of one line.
        var lease = await lab.StartExclusiveAsync();
        var watch = Stopwatch.StartNew();
        var change = lab.ChangeAllAsync();
        LeaseGap = await lease.LongestGapDuringAsync(change);
        await change;
        AllLines = watch.Elapsed;
    }
}
