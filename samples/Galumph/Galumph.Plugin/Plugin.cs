using System.Threading.Channels;
using Crux;

namespace GalumphPlugin;

/// <summary>Galumph as a plugin: one method in a class library. Crux supplies the process.</summary>
public static class Plugin
{
    private const string Instance = "galumph2_5";

    /// <summary>Serves, and sends a heartbeat every second until it is asked to quit.</summary>
    [CruxService(Instance)]
    public static Task RunAsync(CancellationToken quit, ChannelWriter<Heartbeat[]> alive, IServiceNetwork network) =>
        ServeAsync(Instance, alive, network, quit);

    internal static async Task ServeAsync(
        string instance,
        ChannelWriter<Heartbeat[]> alive,
        IServiceNetwork network,
        CancellationToken quit
    )
    {
        await using var point = await network.ServeAsync(new GalumphService(instance), quit);
        using var timer = new PeriodicTimer(TimeSpan.FromSeconds(1));
        try
        {
            do await alive.WriteAsync(
                [new Heartbeat { Instance = InstanceName.Parse(instance), Address = point.Address }],
                quit
            );
            while (await timer.WaitForNextTickAsync(quit));
        }
        catch (OperationCanceledException) when (quit.IsCancellationRequested)
        {
            // Disposing the point drains its calls.
        }
    }
}
