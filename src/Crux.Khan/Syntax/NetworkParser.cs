using Crux.Khan.Model;

namespace Crux.Khan.Syntax;

/// <summary>Reads the settings <c>network</c>, <c>port</c>, <c>uses</c>, <c>join</c> and <c>drain</c> of one block.</summary>
internal sealed class NetworkParser(TokenReader tokens)
{
    private const int MaxPorts = 64,
        MaxPortsWithRanges = 256,
        MaxUses = 250,
        FirstUnprivilegedPort = 1024;
    private const string PortExample = "port http, or for a fixed number: port http = 8080";
    private const string UsesExample = "uses web1 as 127.0.0.1:8080, or with 'network private': uses web1 as web";

    private readonly ValueParser _values = new(tokens);
    private readonly HostParser _hosts = new(tokens);
    private readonly JoinParser _joins = new(tokens);
    private readonly List<string> _portNames = [];
    private readonly List<(Token At, string Otherwise)> _needPrivate = [];
    private int _portLines;

    /// <summary>The names of the ports so far, also of those whose line has an error.</summary>
    public IReadOnlyList<string> PortNames => _portNames;

    public ProgramSettings Network(ProgramSettings program)
    {
        var isPrivate = tokens.TryTake("private");
        if (!isPrivate && program.Beside is not null)
            throw new SyntaxException(
                tokens.Next,
                "A sidecar is in the network of its main service, or in a private one.",
                "Remove the line, or write 'network private'."
            );
        if (!isPrivate && !tokens.TryTake("host"))
            throw tokens.Unexpected("'private' or 'host'", "network private", "private", "host");
        return program with { Network = program.Network with { IsPrivate = isPrivate, AsksForHost = !isPrivate } };
    }

    /// <summary>A private network is the default of a container and of a guarded service, so their lines may rely on it.</summary>
    public ProgramSettings WithImpliedNetwork(ProgramSettings program)
    {
        var hasDefault = program is { Beside: null, Network.AsksForHost: false };
        return hasDefault && _needPrivate.Count > 0 && (program.Image is not null || program.GuardedRoutes.Any())
            ? program with
            {
                Network = program.Network with { IsPrivate = true },
            }
            : program;
    }

    public ProgramSettings Drain(ProgramSettings program)
    {
        tokens.Expect("within", "drain within 30s");
        var time = _values.Duration(TimeSpan.Zero, TimeSpan.FromHours(1), "from 0s to 1h");
        return program with { Network = program.Network with { DrainWithin = time } };
    }

    public ProgramSettings Host(Token word, string setting, ProgramSettings program)
    {
        // Such a container has its own files for names on the machine's network too.
        if (!(setting is "host" or "hostname" && program is { Container.IsLikeDocker: true, Beside: null }))
            _needPrivate.Add((word, "remove this line"));
        return program with { Network = _hosts.Read(setting, program.Network) };
    }

    public ProgramSettings Join(Token word, ProgramSettings program)
    {
        _needPrivate.Add((word, "remove this line"));
        return program with { Network = _joins.Read(program.Network) };
    }

    public ProgramSettings Port(ProgramSettings program)
    {
        var name = PortName();
        var number = tokens.TryTake("=") || tokens.Next.Kind == TokenKind.Number ? PortNumber() : 0;
        var count = RangeFrom(number);
        var isUdp = TryTakePrivate("udp", "a port of the machine's network takes both TCP and UDP");
        var isPublished = TryTakePrivate("publish", "every port of the machine's network is a port of the node");
        int? published =
            !isPublished ? null
            : tokens.Next.Kind == TokenKind.Number ? PortNumber()
            : 0;
        if (published > 0 && RangeFrom(published.Value) != count)
            throw new SyntaxException(
                name,
                "The two ranges differ in length.",
                "For example: port rtp = 9000-9009 udp publish 9000-9009"
            );
        var address =
            isPublished && tokens.TryTake("on") ? _hosts.Address("port http = 80 publish 8080 on 127.0.0.1") : "";
        var ipv6Address = isPublished && tokens.TryTake("ipv6") ? _hosts.Ipv6Address() : "";
        if (program.Ports.Count + count > MaxPortsWithRanges)
            throw new SyntaxException(
                name,
                $"With its ranges, a service has at most {MaxPortsWithRanges} ports.",
                "Use fewer, or the machine's network."
            );
        var taken = InsidePorts(program, isUdp).ToHashSet();
        var (ports, options) = (program.Ports.ToList(), program.Network.Ports.ToList());
        for (var offset = 0; offset < count; offset++)
        {
            var each = offset == 0 ? name.Text : Declare(name with { Text = $"{name.Text}-{number + offset}" }).Text;
            var outside = published > 0 ? published + offset : published;
            // Without a number of its own, the port inside is the published one.
            var inside = number > 0 ? number + offset : outside ?? 0;
            // One port may be published several times.
            if (inside > 0 && taken.Contains(inside) && !(number > 0 && outside > 0 && IsPublished(program, inside)))
                throw new SyntaxException(
                    name,
                    $"The block already uses port {inside}.",
                    "Give each port its own number."
                );
            if (outside > 0 && program.Network.Ports.Any(other => (other.Published, other.IsUdp) == (outside, isUdp)))
                throw new SyntaxException(
                    name,
                    $"The block already publishes port {outside}.",
                    "Give each port its own number."
                );
            ports.Add((each, number > 0 ? inside : 0));
            if (isUdp || isPublished)
                options.Add(new(each, isUdp, outside, address) { Ipv6Address = ipv6Address });
        }
        return program with { Ports = ports, Network = program.Network with { Ports = options } };
    }

    public ProgramSettings Use(ProgramSettings program)
    {
        var service = UsedService();
        tokens.Expect("as", UsesExample);
        var token = tokens.Next;
        if (token.Kind is not (TokenKind.String or TokenKind.Word or TokenKind.Number))
            throw tokens.Unexpected("a host name, or an address and a port", UsesExample);
        var text =
            token.Kind == TokenKind.String
                ? _values.PlainString("a host name or an address", UsesExample)
                : tokens.Take().Text;
        if (program.Uses.Count + program.Network.Names.Count == MaxUses)
            throw new SyntaxException(token, $"A block has at most {MaxUses} 'uses' lines.", "Remove some.");
        return text.Contains(':', StringComparison.Ordinal) || !text.Any(char.IsAsciiLetter)
            ? program with
            {
                Uses = [.. program.Uses, (service, Address(token, text, program))],
            }
            : program with
            {
                Network = program.Network with
                {
                    Names = [.. program.Network.Names, (service, HostName(token, text, program))],
                },
            };
    }

    /// <summary>Reports what only the whole block shows.</summary>
    /// <param name="portUses">The names of ports in its other lines.</param>
    public void Check(ProgramSettings program, IEnumerable<Token> portUses)
    {
        foreach (var (at, otherwise) in program.Network.IsPrivate ? [] : _needPrivate)
        {
            if (program.Beside is { } main)
                tokens.Report(
                    at,
                    $"A sidecar can't have {at.Quoted}.",
                    $"Put the line into the block of {HordeNames.LocalOf(main)}, whose network it shares."
                );
            else
                tokens.Report(
                    at,
                    $"{at.Quoted} needs a private network.",
                    $"Add the line 'network private', or {otherwise}."
                );
        }
        if (program.Check is { Port.Length: > 0 } check && program.Network.OptionsOf(check.Port) is { IsUdp: true })
            tokens.Report(
                portUses.Last(use => use.Text == check.Port),
                "A check can't use a UDP port.",
                "Name a TCP port, or use 'check exec'."
            );
    }

    private static IEnumerable<int> InsidePorts(ProgramSettings program, bool isUdp)
    {
        var ports = program
            .Ports.Select(port => (port.Number, Options: program.Network.OptionsOf(port.Name)))
            .Where(port => (port.Options?.IsUdp ?? false) == isUdp)
            .Select(port => port.Number > 0 ? port.Number : port.Options?.Published ?? 0);
        return isUdp ? ports : ports.Concat(program.Uses.Select(use => (int)use.Address.Port));
    }

    private static NetAddress Address(Token token, string text, ProgramSettings program)
    {
        var isValid = NetAddress.TryParse(text, out var address) && address.ToString() == text;
        if (!isValid || address is not { IsV4: true, IsLoopback: true, Port: >= FirstUnprivilegedPort })
        {
            var advice = $"Write an IPv4 loopback address and a port from {FirstUnprivilegedPort} up: {UsesExample}";
            throw new SyntaxException(token, $"{token.Quoted} can't be the address of 'uses'.", advice);
        }
        if (program.Uses.Any(use => use.Address == address))
            throw Conflict(token);
        return InsidePorts(program with { Uses = [] }, isUdp: false).Contains(address.Port)
            ? throw new SyntaxException(
                token,
                $"The block already uses port {address.Port}.",
                "Give each port its own number."
            )
            : address;
    }

    private static SyntaxException Conflict(Token token) =>
        new(token, $"{token.Quoted} conflicts with an earlier 'uses' line.", "Change or remove one of them.");

    private static bool IsPublished(ProgramSettings program, int number) =>
        program.Ports.Any(port =>
            port.Number == number && program.Network.OptionsOf(port.Name) is { Published: not null }
        );

    // How many ports there are from a number to the one after its dash.
    private int RangeFrom(int first) =>
        first > 0 && tokens.TryTake("-")
            ? _values.Whole(first, ushort.MaxValue, "the end of this range", "port rtp = 9000-9009") - first + 1
            : 1;

    private string HostName(Token token, string text, ProgramSettings program)
    {
        var name = text.ToLowerInvariant();
        if (name != "localhost" && tokens.Next.Is(":"))
            throw new SyntaxException(
                tokens.Next,
                "A name of 'uses' has no port.",
                $"Remove it: {token.Quoted} leads to every port that the service declares."
            );
        if (name == "localhost")
            throw new SyntaxException(
                token,
                $"{token.Quoted} can't be used here.",
                $"Write a name with no port, or an address: {UsesExample}"
            );
        _ = HostParser.HostName(token, name);
        if (program.Network.Hosts.Any(host => host.Name == name))
            throw new SyntaxException(
                token,
                $"{token.Quoted} conflicts with an earlier 'host' line.",
                "Change or remove one of them."
            );
        if (program.Network.Names.Any(use => use.Name == name))
            throw Conflict(token);
        _needPrivate.Add((token, "write an address: as 127.0.0.1:8080"));
        return name;
    }

    private bool TryTakePrivate(string word, string reason)
    {
        if (tokens.Next.Is(word))
            _needPrivate.Add((tokens.Next, $"remove it: {reason}"));
        return tokens.TryTake(word);
    }

    private int PortNumber() => _values.Whole(1, ushort.MaxValue, "a port number", PortExample);

    private Token PortName()
    {
        var name = tokens.Expect(TokenKind.Word, "a name for the port", PortExample);
        return ++_portLines <= MaxPorts
            ? Declare(name)
            : throw new SyntaxException(
                name,
                $"A service has at most {MaxPorts} 'port' lines.",
                "Remove some, or use a range."
            );
    }

    private Token Declare(Token name)
    {
        if (name.Text.Length > NameRules.MaxLength || name.Text.Contains('.', StringComparison.Ordinal))
        {
            var advice = $"Use up to {NameRules.MaxLength} letters, digits, '-' and '_'.";
            throw new SyntaxException(name, $"{name.Quoted} can't be the name of a port.", advice);
        }
        // Names that differ only so would share one CRUX_PORT_ variable.
        if (
            _portNames.Exists(other =>
                other.Replace('-', '_').Equals(name.Text.Replace('-', '_'), StringComparison.OrdinalIgnoreCase)
            )
        )
            throw new SyntaxException(
                name,
                $"The block already has a port {name.Quoted}.",
                "Rename or remove one of them."
            );
        _portNames.Add(name.Text);
        return name;
    }

    // It stays a selector, which the node resolves.
    private string UsedService()
    {
        if (tokens.Next is not { Kind: TokenKind.String } token)
        {
            var (api, instance) = _values.ServiceName(UsesExample);
            return HordeNames.LocalOf(instance?.ToString() ?? api);
        }
        if (
            Selector.TryParse(_values.PlainString("a selector", UsesExample), out var selector, out _)
            && selector.Group.Length > 0
        )
            return selector.ToString();
        const string Advice = "Write \"crux://HORDE/API\", or a name without quotes.";
        throw new SyntaxException(token, $"{token.Quoted} names no service of another horde.", Advice);
    }
}
