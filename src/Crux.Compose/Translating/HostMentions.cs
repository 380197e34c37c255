using System.Text.RegularExpressions;
using Crux.Compose.Reading;

namespace Crux.Compose.Translating;

/// <summary>Finds the hosts that a service seems to call. It can't see into an image or an archive.</summary>
internal static class HostMentions
{
    private const string Host = @"(?<host>[\w.-]+)";

    /// <summary>A bare word is no host: a database and its user often have the name of the service that uses them.</summary>
    private static readonly Regex Mention = new(
        string.Join(
            '|',
            $@"://(?:[^\s/@""']*@)?{Host}", // http://app
            $@"(?<![\w./:-]){Host}:\d{{2,5}}(?![\w.@:-])", // app:8000
            $@"(?:host|hostname|server|addr|address|upstream|backend)[""']?[ \t]*[=:][ \t]*[""']?{Host}", // APP_HOST=app
            $@"(?:^|[{{;])[ \t]*(?:server|reverse_proxy)[ \t]+{Host}", // nginx and Caddy
            $@"(?:--host|\b(?:curl|wget|nc)(?: -\S+){{0,8}}) {Host}"
        ),
        RegexOptions.IgnoreCase | RegexOptions.CultureInvariant | RegexOptions.ExplicitCapture
    );

    /// <summary>By host, the first place that has it.</summary>
    public static Dictionary<string, Node> Find(Statement statement)
    {
        var hosts = new Dictionary<string, Node>(StringComparer.OrdinalIgnoreCase);
        foreach (var (at, text) in TextsOf(statement))
        {
            var lines = text.Split('\n', StringSplitOptions.TrimEntries).Where(line => !line.StartsWith('#'));
            foreach (var match in lines.SelectMany(line => Mention.Matches(line)))
                hosts.TryAdd(match.Groups["host"].Value, at);
        }
        // These lead to an address, and not to a service.
        foreach (var fixedHost in statement.Service["extra_hosts"]?.Items ?? [])
            hosts.Remove(fixedHost.Text?.Split('=')[0] ?? "");
        return hosts;
    }

    private static IEnumerable<(Node At, string Text)> TextsOf(Statement statement)
    {
        var service = statement.Service;
        foreach (var (name, value) in service["environment"]?.Fields ?? [])
            yield return (value, $"{name}={value.Text}");
        Node?[] commands = [service["entrypoint"], service["command"], service["healthcheck"]?["test"]];
        foreach (var command in commands.OfType<Node>())
            yield return (command, command.Text ?? string.Join(' ', command.Items?.Select(word => word.Text) ?? []));
        foreach (var file in statement.Files.Texts)
            yield return file;
    }
}
