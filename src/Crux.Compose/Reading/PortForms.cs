using System.Globalization;
using System.Net;

namespace Crux.Compose.Reading;

/// <summary>Turns the entries of <c>ports</c> into the long form, one for each port of the container.</summary>
internal static class PortForms
{
    public static IEnumerable<Node> Expand(Node port, Budget budget)
    {
        if (port.Fields is not null)
        {
            port.Fields.TryAdd("protocol", port.With("tcp"));
            return [port];
        }
        var parts = port.AsText("ports").Split(':');
        var target = parts[^1].Split('/', 2);
        var protocol = target is [_, { Length: > 0 } given] ? given.ToLowerInvariant() : "tcp";
        var published = parts.Length > 1 ? parts[^2] : "";
        var address = string.Join(':', parts.SkipLast(2)).Trim('[', ']');
        var outside = published.Length > 0 ? Range(published) : null;
        if (
            Range(target[0]) is not var (first, count)
            || (published.Length > 0 && outside is null)
            || (count > 1 && outside is not null && outside.Value.Count != count)
            || (address.Length > 0 && !IPAddress.TryParse(address, out _))
        )
        {
            const string Advice =
                "Write 80, 8080:80, 127.0.0.1:8080:80, 53:53/udp or 9000-9010:9000-9010, and set the variables in it.";
            throw new ComposeException(port.Place, "invalid port", $"{port.Quoted} is not a port. {Advice}");
        }
        budget.Spend(port.Place, count * Budget.ValuesOfShortForm, 0);
        return Enumerable
            .Range(0, count)
            .Select(offset =>
                port.Map(
                    ("host_ip", address.Length > 0 ? port.With(address) : null),
                    ("target", port.With($"{first + offset}")),
                    (
                        "published",
                        outside is not { } range
                            ? null
                            : port.With(range.Count == count ? $"{range.First + offset}" : published)
                    ),
                    ("protocol", port.With(protocol))
                )
            );
    }

    /// <summary>Reads <c>80</c> or <c>80-89</c>; null for other text.</summary>
    public static (int First, int Count)? Range(string text)
    {
        var ends = text.Split('-', 2)
            .Select(end => ushort.TryParse(end, NumberStyles.None, CultureInfo.InvariantCulture, out var it) ? it : -1)
            .ToList();
        return ends[0] >= 0 && ends[^1] >= ends[0] ? (ends[0], ends[^1] - ends[0] + 1) : null;
    }
}
