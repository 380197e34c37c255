namespace Crux.Bench.Compose;

/// <summary>What a number of containers cost an engine that has just started.</summary>
/// <param name="StartCpuSeconds">Its daemons' CPU time from the command until <see cref="Settling"/> after all containers run.</param>
/// <param name="RestCpuSeconds">The same during <see cref="Rest"/> after that.</param>
/// <param name="BytesEach">How much all its processes have grown by then, for each container. The containers' own programs don't count.</param>
internal sealed record EngineCost(double StartSeconds, double StartCpuSeconds, double RestCpuSeconds, double BytesEach)
{
    public static readonly TimeSpan Settling = TimeSpan.FromSeconds(3),
        Rest = TimeSpan.FromSeconds(10);

    /// <summary>It leaves the containers running.</summary>
    public static async Task<EngineCost> MeasureAsync(
        IComposeEngine engine,
        int containers,
        CancellationToken cancellationToken
    )
    {
        await Task.Delay(Settling, cancellationToken);
        var daemons = engine.FindDaemons();
        var bytesBefore = Bytes();
        var cpuBefore = CpuSeconds();
        var file = ComposeProjects.WriteReplicated(engine.Directory, "many", containers);
        var milliseconds = await ComposeRuns.TimeStartAsync(engine, file, containers, cancellationToken);
        await Task.Delay(Settling, cancellationToken);
        var cpuStarted = CpuSeconds();
        await Task.Delay(Rest, cancellationToken);
        var cpuRested = CpuSeconds();
        if (!daemons.SequenceEqual(engine.FindDaemons()))
            throw new InvalidOperationException("A daemon has started or ended, so its CPU time is not known.");
        var bytesEach = (double)(Bytes() - bytesBefore) / containers;
        return new(milliseconds / 1_000, cpuStarted - cpuBefore, cpuRested - cpuStarted, bytesEach);

        double CpuSeconds() => daemons.Sum(ProcessTable.CpuSecondsOf);

        long Bytes() =>
            ProcessTable
                .WithDescendants(daemons)
                .Where(pid => !ComposeRuns.IsContainer(pid))
                .Sum(ProcessTable.PssBytesOf);
    }
}
