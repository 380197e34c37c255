using System.CommandLine;
using System.CommandLine.Parsing;
using System.Globalization;

namespace Crux.Daemon.Run;

/// <summary>The flags that describe a node; each stands for a key of the configuration, and wins over it.</summary>
internal sealed class NodeFlags
{
    private readonly Option<string?> _config = new("--config") { Description = "Read this appsettings.json instead of the one in the working directory.", HelpName = "PATH" };
    private readonly Option<string?> _flock = new("--flock") { Description = "The flock's name. Needed.", HelpName = "NAME" };
    private readonly Option<string?> _bloc = new("--bloc") { Description = "The bloc (site) of this node; only nodes of the same bloc form a flock. Required.", HelpName = "NAME" };
    private readonly Option<string?> _flockFile = new("--flock-file") { Description = "The flock file that 'crux secret new' made. Required.", HelpName = "PATH" };
    private readonly Option<string?> _address = new("--address") { Description = "This node's address; a flock is all IPv4 or all IPv6. Default: the interface's address, or with several, the one in a --range or on the route to a --contact.", HelpName = "IP" };
    private readonly Option<int?> _port = new("--port") { Description = "The flock's port, UDP and TCP, alike on all nodes. Default: 23123.", HelpName = "PORT" };

    private readonly Option<string[]> _range = new("--range")
    {
        Description = "An address range to search for nodes; can be repeated. Default: this node's subnet, at most a /22 (IPv6: /118). A range that contains this node's address replaces the default.",
        HelpName = "CIDR",
    };

    private readonly Option<string[]> _contact = new("--contact")
    {
        Description = "A node to contact at start, inside or outside the ranges; can be repeated. One that answers is enough. Default: none.",
        HelpName = "ADDRESS[:PORT]",
    };

    private readonly Option<string?> _name = new("--name") { Description = "This node's name. Default: the host's name.", HelpName = "NAME" };
    private readonly Option<string?> _rack = new("--rack") { Description = "The rack that this machine stands in: clients prefer services in their own.", HelpName = "NAME" };
    private readonly Option<string?> _state = new("--state") { Description = "Where the node keeps its key. Default: /var/lib/crux.", HelpName = "DIRECTORY" };
    private readonly Option<string?> _socket = new("--socket") { Description = "The Unix socket for local processes. Default: /run/crux/reeve.sock.", HelpName = "PATH" };

    private readonly Option<TimeSpan?> _keyPeriod = new("--key-period") { Description = "How often processes rotate their keys, such as 12h. Default: 1d.", HelpName = "TIME", CustomParser = ReadPeriod };
    private readonly Option<string?> _identities = new("--identities") { Description = "The file that maps local users and cgroups to service names. Default: /etc/crux/identities, if it is there.", HelpName = "PATH" };
    private readonly Option<string?> _list = new("--list") { Description = "A khan file that this node runs by itself, with or without a flock. Default: none.", HelpName = "FILE" };
    private readonly Option<string?> _dns = new("--dns") { Description = "Answer DNS queries for API.crux on this loopback address. Default: off.", HelpName = "ADDRESS:PORT" };
    private readonly Option<string?> _launcher = new("--launcher") { Description = "The folder of a launcher that runs as its own service. Default: the node starts one when needed.", HelpName = "DIRECTORY" };

    private readonly Option<string?> _socketRole = new("--socket-role") { Description = "The role of root on the local socket: view, operate or trust. Default: trust.", HelpName = "ROLE" };
    private readonly Option<string?> _socketGroupRole = new("--socket-group-role") { Description = "The role of other users in the socket's group: none, view, operate or trust. Default: view.", HelpName = "ROLE" };

    private readonly Option<string[]> _offer = new("--files-offer") { Description = "A directory whose files any node can fetch by checksum; can be repeated. Default: none.", HelpName = "DIRECTORY" };

    private readonly (string Key, Option<string?> Flag)[] _fileFlags =
    [
        ("Files:Quota", new("--files-quota") { Description = "The most that the cache of files holds, such as 20GiB. Default: no quota.", HelpName = "SIZE" }),
        ("Files:MinFree", new("--files-min-free") { Description = "The disk space that the cache leaves free. Default: 256MiB.", HelpName = "SIZE" }),
        ("Files:Bandwidth", new("--files-bandwidth") { Description = "The limit on file transfers between nodes, each way, such as 50MB/s. Default: none.", HelpName = "RATE" }),
        ("Metrics", new("--metrics") { Description = "Serve metrics and service discovery for Prometheus here, over plain HTTP. Default: off.", HelpName = "ADDRESS:PORT" }),
        ("InstanceNetwork", new("--instance-network")
        {
            Description = "The IPv4 range from which instances with 'network private' get their addresses. Default: 10.208.0.0/12, or another if the machine uses that.",
            HelpName = "CIDR",
        }),
        ("Consent", new("--consent")
        {
            Description = "The file that allows containers mounts, devices and capabilities; not with --launcher. Default: /etc/crux/consent.",
            HelpName = "FILE",
        }),
        ("S3:Listen", new("--s3") { Description = "Serve the S3 API here. Needs --s3-cert, except on loopback. Default: off.", HelpName = "ADDRESS:PORT" }),
        ("S3:Certificate", new("--s3-cert") { Description = "The S3 endpoint's TLS certificate and chain, in PEM.", HelpName = "PATH" }),
        ("S3:CertificateKey", new("--s3-cert-key") { Description = "That certificate's private key, in PEM. Default: in the certificate's file.", HelpName = "PATH" }),
    ];

    /// <summary>Adds all flags to a command.</summary>
    public void AddTo(Command command)
    {
        foreach (var option in (Option[])[_flock, _bloc, _flockFile, _address, _port, _range, _contact, _name, _rack, _state, _socket, _list, _launcher, _dns, _identities, _socketRole, _socketGroupRole, _keyPeriod,
            _offer, .. _fileFlags.Select(it => it.Flag), _config])
            command.Add(option);
    }

    private static TimeSpan? ReadPeriod(ArgumentResult result)
    {
        if (PeriodText.TryParse(result.Tokens[0].Value, out var span))
            return span;
        result.AddError($"--key-period is '{result.Tokens[0].Value}': {PeriodText.Form}");
        return null;
    }

    /// <summary>The configuration file that was named; null where none was.</summary>
    public string? ConfigPath(ParseResult parsed) => parsed.GetValue(_config);

    /// <summary>The keys that flags set.</summary>
    public Dictionary<string, string?> Settings(ParseResult parsed)
    {
        var settings = new Dictionary<string, string?>();
        Set("Flock", parsed.GetValue(_flock));
        Set("Bloc", parsed.GetValue(_bloc));
        Set("FlockFile", parsed.GetValue(_flockFile));
        Set("Address", parsed.GetValue(_address));
        Set("Port", parsed.GetValue(_port)?.ToString(CultureInfo.InvariantCulture));
        Set("Ranges", AsText(parsed.GetValue(_range)));
        Set("Contacts", AsText(parsed.GetValue(_contact)));
        Set("Name", parsed.GetValue(_name));
        Set("Rack", parsed.GetValue(_rack));
        Set("StateDirectory", parsed.GetValue(_state));
        Set("Socket", parsed.GetValue(_socket));
        Set("List", parsed.GetValue(_list));
        Set("Launcher", parsed.GetValue(_launcher));
        Set("Identities", parsed.GetValue(_identities));
        Set("Dns", parsed.GetValue(_dns));
        Set("SocketRole", parsed.GetValue(_socketRole));
        Set("SocketGroupRole", parsed.GetValue(_socketGroupRole));
        Set("KeyPeriod", parsed.GetValue(_keyPeriod)?.ToString());
        Set("Files:Offer", AsText(parsed.GetValue(_offer)));
        foreach (var (key, flag) in _fileFlags)
            Set(key, parsed.GetValue(flag));
        return settings;

        void Set(string key, string? value)
        {
            if (value is not null)
                settings[$"Crux:{key}"] = value;
        }
    }

    private static string? AsText(string[]? items) => items is [_, ..] ? string.Join(',', items) : null;
}
