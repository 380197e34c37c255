using System.Threading.Channels;

namespace Crux.Cli.Tests.Files;

/// <summary>Methods for <c>--function</c> to find in this assembly. Nobody calls them.</summary>
internal static class SamplePlugin
{
    [CruxService("ntp_2")]
    public static Task Run(CancellationToken quit, ChannelWriter<Heartbeat[]> alive, IServiceNetwork network) =>
        Task.CompletedTask;

    [CruxService("ntp_2")]
    public static Task NoParameters() => Task.CompletedTask;

    public static Task Unmarked() => Task.CompletedTask;

    internal static class Inner
    {
        [CruxService("ntp.2")]
        public static Task Serve(CancellationToken quit, ChannelWriter<Heartbeat[]> alive, IServiceNetwork network) =>
            Task.CompletedTask;
    }
}
