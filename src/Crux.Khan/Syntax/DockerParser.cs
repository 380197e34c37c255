using System.Net;
using Crux.Contracts.Instances;
using Crux.Khan.Model;

namespace Crux.Khan.Syntax;

/// <summary>Reads the line <c>like docker</c>, and the settings of a container that mirror Docker's options.</summary>
internal sealed class DockerParser(TokenReader tokens)
{
    /// <summary>The C library reads no more.</summary>
    private const int MaxServers = 3;

    private const int MaxWordLength = 200;

    public static readonly string[] Settings =
    [
        "like",
        "group",
        "unset",
        "sysctl",
        "stdin",
        "terminal",
        "pid",
        "dns",
        "domainname",
        "host-gateway",
    ];

    public static readonly string[] Repeatable = ["group", "unset", "sysctl", "dns", "host-gateway"];

    private readonly ValueParser _values = new(tokens);
    private readonly List<Token> _needLikeDocker = [];
    private Token? _networkSysctl;
    private Token? _hostPid;

    /// <param name="word">One of <see cref="Settings"/>, which has just been taken.</param>
    public ContainerSettings Read(Token word, ContainerSettings before)
    {
        switch (word.Text.ToLowerInvariant())
        {
            case "like":
                tokens.Expect("docker", "like docker");
                return before with { IsLikeDocker = true };
            case "stdin":
                tokens.Expect("open", "stdin open");
                return before with { HasOpenInput = true };
            case "terminal":
                return before with { HasTerminal = true };
            case "pid":
                tokens.Expect("host", "pid host");
                _hostPid = word;
                return before with { HasHostPid = true };
            case "group":
                return before with { Groups = [.. before.Groups, Group()] };
            case "unset":
                return before with { UnsetVariables = [.. before.UnsetVariables, .. Words("unset \"JAVA_OPTS\"")] };
            case "sysctl":
                return before with { Sysctls = [.. before.Sysctls, Sysctl(before)] };
            default:
                _needLikeDocker.Add(word);
                return before with { Names = Names(word, before.Names) };
        }
    }

    /// <summary>Reports what only the whole block shows.</summary>
    public void Check(ProgramSettings program)
    {
        foreach (var word in _needLikeDocker)
        {
            if (!program.Container.IsLikeDocker)
                tokens.Report(word, $"{word.Quoted} needs the line 'like docker'.", "Add it, or remove this line.");
            else if (program is { Beside: not null, Network.IsPrivate: false })
                tokens.Report(
                    word,
                    $"A sidecar can't have {word.Quoted}.",
                    "Put it on the service whose network it shares."
                );
        }
        if (_networkSysctl is { } name && !program.Network.IsPrivate)
            tokens.Report(
                name,
                $"{name.Quoted} needs a network of the container's own.",
                "Add the line 'network private', or remove this line."
            );
        if (_hostPid is { } line && program.Container.HasInit is true)
            tokens.Report(line, "With the node's processes, a container can't have an init.", "Remove 'init on'.");
    }

    private NameSettings Names(Token word, NameSettings before)
    {
        if (word.Is("domainname"))
            return before with { Domain = HostName("domainname \"example.org\"") };
        if (word.Is("host-gateway"))
            return before with { OfNode = [.. before.OfNode, HostName("host-gateway \"host.docker.internal\"")] };
        if (tokens.TryTake("search"))
            return before with { SearchDomains = [.. before.SearchDomains, .. Words("dns search \"example.org\"")] };
        if (tokens.TryTake("option"))
            return before with { Options = [.. before.Options, .. Words("dns option \"timeout:2\"")] };
        if (before.Servers.Count == MaxServers)
            throw new SyntaxException(word, $"A container has at most {MaxServers} name servers.", "Remove some.");
        const string Example = "dns \"10.0.0.53\"";
        var token = tokens.Next;
        return IPAddress.TryParse(Word(Example), out var server)
            ? before with
            {
                Servers = [.. before.Servers, $"{server}"],
            }
            : throw new SyntaxException(token, $"{token.Quoted} is not an address.", $"For example: {Example}");
    }

    private string HostName(string example) => HostParser.HostName(tokens.Next, Word(example));

    private string Group()
    {
        const string Example = "group \"video\"";
        var token = tokens.Next;
        return Word(Example) is var group && ContainerParser.IsUserName(group)
            ? group
            : throw new SyntaxException(
                token,
                $"{token.Quoted} is not a group.",
                $"Write a name in the image, or a number up to 65535: {Example}"
            );
    }

    private (string, string) Sysctl(ContainerSettings before)
    {
        const string Example = "sysctl \"net.core.somaxconn\" = \"1024\"";
        var (token, name) = (tokens.Next, Word(Example));
        if (!SysctlRules.IsOwn(name))
            throw new SyntaxException(
                token,
                $"{token.Quoted} is no setting of a container's own namespaces.",
                "Set it on the nodes instead."
            );
        if (before.Sysctls.Any(other => other.Name == name))
            throw new SyntaxException(token, $"The block already sets {token.Quoted}.", "Remove one of the two lines.");
        if (SysctlRules.IsOfNetwork(name))
            _networkSysctl = token;
        tokens.Expect("=", Example);
        var (at, value) = (tokens.Next, _values.PlainString("a value in quotes", Example));
        return SysctlRules.IsValue(value)
            ? (name, value)
            : throw new SyntaxException(at, $"{at.Quoted} can't be the value of a sysctl.", $"For example: {Example}");
    }

    private List<string> Words(string example)
    {
        List<string> words = [Word(example)];
        while (tokens.Next.Kind == TokenKind.String)
            words.Add(Word(example));
        return words;
    }

    private string Word(string example)
    {
        var (token, text) = (tokens.Next, _values.PlainString("a word in quotes", example));
        return text.Length is > 0 and <= MaxWordLength && text.All(c => c is > ' ' and <= '~')
            ? text
            : throw new SyntaxException(token, $"{token.Quoted} is not one word.", $"For example: {example}");
    }
}
