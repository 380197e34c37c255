using System.Threading.Channels;
using Crux;

namespace GalumphPlugin;

/// <summary>What an installed <c>fulcrum up</c> publishes. They are plugins, so they run on a machine without .NET.</summary>
public static class Versions
{
    /// <summary>The version that the tour starts with.</summary>
    [CruxService("galumph2_3")]
    public static Task Run3Async(CancellationToken quit, ChannelWriter<Heartbeat[]> alive, IServiceNetwork network) =>
        Plugin.ServeAsync("galumph2_3", alive, network, quit);

    /// <summary>The version that it updates to.</summary>
    [CruxService("galumph2_4")]
    public static Task Run4Async(CancellationToken quit, ChannelWriter<Heartbeat[]> alive, IServiceNetwork network) =>
        Plugin.ServeAsync("galumph2_4", alive, network, quit);
}
