using Crux.Khan.Model;

namespace Crux.Khan.Syntax;

/// <summary>Reads the settings <c>network</c>, <c>port</c>, <c>uses</c> and <c>drain</c> of one block.</summary>
internal sealed class NetworkParser(TokenReader tokens)
{
    private const int MaxPorts = 16, MaxUses = 32, FirstUnprivilegedPort = 1024, MaxHostNameLength = 200, MaxLabelLength = 63;
    private const string PortExample = "port http, or for a fixed number: port http = 8080";
    private const string UsesExample = "uses web1 as 127.0.0.1:8080, or with 'network private': uses web1 as web";

    private readonly ValueParser _values = new(tokens);
    private readonly List<string> _portNames = [];
    private readonly List<(Token At, string Otherwise)> _needPrivate = [];

    /// <summary>The names of the ports so far, also of those whose line has an error.</summary>
    public IReadOnlyList<string> PortNames => _portNames;

    public ProgramSettings Network(ProgramSettings program)
    {
        var isPrivate = tokens.TryTake("private");
        if (!isPrivate && !tokens.TryTake("host"))
            throw tokens.Unexpected("'private' or 'host'", "network private", "private", "host");
        return program with { Network = program.Network with { IsPrivate = isPrivate } };
    }

    public ProgramSettings Drain(ProgramSettings program)
    {
        tokens.Expect("within", "drain within 30s");
        var time = _values.Duration(TimeSpan.Zero, TimeSpan.FromHours(1), "from 0s to 1h");
        return program with { Network = program.Network with { DrainWithin = time } };
    }

    public ProgramSettings Port(ProgramSettings program)
    {
        var name = PortName();
        var number = tokens.TryTake("=") || tokens.Next.Kind == TokenKind.Number ? PortNumber() : 0;
        var isUdp = TryTakePrivate("udp", "a port of the machine's network takes both TCP and UDP");
        var isPublished = TryTakePrivate("publish", "every port of the machine's network is a port of the node");
        int? published = !isPublished ? null : tokens.Next.Kind == TokenKind.Number ? PortNumber() : 0;
        // Without a number of its own, the port inside is the published one.
        var inside = number > 0 ? number : published ?? 0;
        if (inside > 0 && InsidePorts(program, isUdp).Contains(inside))
            throw new SyntaxException(name, $"The block already uses port {inside}.", "Give each port its own number.");
        if (published > 0 && program.Network.Ports.Any(other => (other.Published, other.IsUdp) == (published, isUdp)))
            throw new SyntaxException(name, $"The block already publishes port {published}.", "Give each port its own number.");
        program = program with { Ports = [.. program.Ports, (name.Text, number)] };
        return isUdp || isPublished
            ? program with { Network = program.Network with { Ports = [.. program.Network.Ports, new(name.Text, isUdp, published)] } }
            : program;
    }

    public ProgramSettings Use(ProgramSettings program)
    {
        var service = UsedService();
        tokens.Expect("as", UsesExample);
        var token = tokens.Next;
        if (token.Kind is not (TokenKind.String or TokenKind.Word or TokenKind.Number))
            throw tokens.Unexpected("a host name, or an address and a port", UsesExample);
        var text = token.Kind == TokenKind.String ? _values.PlainString("a host name or an address", UsesExample) : tokens.Take().Text;
        if (program.Uses.Count + program.Network.Names.Count == MaxUses)
            throw new SyntaxException(token, $"A block has at most {MaxUses} 'uses' lines.", "Remove some.");
        return text.Contains(':', StringComparison.Ordinal) || !text.Any(char.IsAsciiLetter)
            ? program with { Uses = [.. program.Uses, (service, Address(token, text, program))] }
            : program with { Network = program.Network with { Names = [.. program.Network.Names, (service, HostName(token, text, program))] } };
    }

    /// <summary>Reports what only the whole block shows.</summary>
    /// <param name="portUses">The names of ports in its other lines.</param>
    public void Check(ProgramSettings program, IEnumerable<Token> portUses)
    {
        foreach (var (at, otherwise) in program.Network.IsPrivate ? [] : _needPrivate)
        {
            if (program.Beside is { } main)
                tokens.Report(at, $"A sidecar can't have {at.Quoted}.", $"Put the line into the block of {HordeNames.LocalOf(main)}, whose network it shares.");
            else
                tokens.Report(at, $"{at.Quoted} needs a private network.", $"Add the line 'network private', or {otherwise}.");
        }
        if (program.Check is { Port.Length: > 0 } check && program.Network.OptionsOf(check.Port) is { IsUdp: true })
            tokens.Report(portUses.Last(use => use.Text == check.Port), "A check can't use a UDP port.", "Name a TCP port, or use 'check exec'.");
    }

    private static IEnumerable<int> InsidePorts(ProgramSettings program, bool isUdp)
    {
        var ports = program.Ports.Select(port => (port.Number, Options: program.Network.OptionsOf(port.Name)))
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
            ? throw new SyntaxException(token, $"The block already uses port {address.Port}.", "Give each port its own number.")
            : address;
    }

    private static SyntaxException Conflict(Token token) =>
        new(token, $"{token.Quoted} conflicts with an earlier 'uses' line.", "Change or remove one of them.");

    private static bool IsLabel(string label) =>
        label.Length is > 0 and <= MaxLabelLength && label[0] != '-' && label.All(c => char.IsAsciiLetterOrDigit(c) || c is '-' or '_');

    private string HostName(Token token, string text, ProgramSettings program)
    {
        var name = text.ToLowerInvariant();
        if (name == "localhost" || tokens.Next.Is(":"))
            throw new SyntaxException(token, $"{token.Quoted} can't be used here.", $"Write a name with no port, or an address: {UsesExample}");
        if (name.Length > MaxHostNameLength || !name.Split('.').All(IsLabel))
            throw new SyntaxException(token, $"{token.Quoted} is not a host name.", "Use letters, digits, '-', '_' and '.'.");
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
        if (name.Text.Length > NameRules.MaxLength || name.Text.Contains('.', StringComparison.Ordinal))
        {
            var advice = $"Use up to {NameRules.MaxLength} letters, digits, '-' and '_'.";
            throw new SyntaxException(name, $"{name.Quoted} can't be the name of a port.", advice);
        }
        // Names that differ only so would share one CRUX_PORT_ variable.
        if (_portNames.Exists(other => other.Replace('-', '_').Equals(name.Text.Replace('-', '_'), StringComparison.OrdinalIgnoreCase)))
            throw new SyntaxException(name, $"The block already has a port {name.Quoted}.", "Rename or remove one of them.");
        if (_portNames.Count == MaxPorts)
            throw new SyntaxException(name, $"A service has at most {MaxPorts} ports.", "Remove some.");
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
        if (Selector.TryParse(_values.PlainString("a selector", UsesExample), out var selector, out _) && selector.Group.Length > 0)
            return selector.ToString();
        const string Advice = "Write \"crux://HORDE/API\", or a name without quotes.";
        throw new SyntaxException(token, $"{token.Quoted} names no service of another horde.", Advice);
    }
}
