namespace Crux.System.Tests.Sameness;

/// <summary>Has the peers of <c>compose.yaml</c> call each other, with <c>peers.sh</c>.</summary>
internal static class PeerStory
{
    /// <summary>They report only when they are asked.</summary>
    public static readonly string[] Services = ["client", "server", "sick", "pool", "stranger"];

    /// <summary>What each service has printed. One of them is unhealthy afterwards.</summary>
    public static async Task<Dictionary<string, string>> ObserveAsync(Engine engine)
    {
        var hostName = await InsideAsync("sick", "/bin/sh -c ': >/sick; hostname'");
        var stranger = await InsideAsync("stranger", "/bin/sh -c 'hostname -i'");
        var before = await InsideAsync("client", "/bin/peers port before");
        var server = await InsideAsync("server", "/bin/peers own server alias container");
        var after = await InsideAsync("client", "/bin/peers port after");
        var sick = await InsideAsync("sick", "/bin/peers both");
        await engine.UntilAsync(Engine.For(engine.IsUnhealthy, "sick"));
        var client = await InsideAsync("client", $"/bin/peers client {stranger.Trim()} {hostName.Trim()}");
        return new()
        {
            ["client"] = before + after + client,
            ["server"] = server,
            ["sick"] = sick,
        };

        Task<string> InsideAsync(string service, string command) =>
            engine.RunAsync($"{Engine.For(engine.Exec, service)} {command}");
    }
}
