using System.CommandLine;
using System.Diagnostics.CodeAnalysis;
using Crux.Client;
using Crux.Node;
using Crux.Node.Systems;
using Crux.Plumbing;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Configuration.Json;
using Microsoft.Extensions.FileProviders;
using Microsoft.Extensions.FileProviders.Physical;
using Microsoft.Extensions.Logging;

namespace Crux.Daemon.Run;

/// <summary>What a node is told, from all its sources: the defaults beside the program, /etc, the working directory, the environment, flags.</summary>
internal sealed class NodeConfiguration
{
    /// <summary>The machine's own settings.</summary>
    public const string SystemPath = "/etc/crux/appsettings.json";

    private const string FileName = "appsettings.json";

    // What 'crux' takes from the environment beside the socket.
    private static readonly string[] CommandKeys = ["Host", "Operator_Key"];

    private NodeConfiguration(IConfiguration root, CruxNodeOptions options, IReadOnlyList<string> unknownKeys) =>
        (Root, Options, UnknownKeys) = (root, options, unknownKeys);

    /// <summary>Everything, logging included.</summary>
    public IConfiguration Root { get; }

    /// <summary>Section <c>Crux</c>, bound and not yet checked.</summary>
    public CruxNodeOptions Options { get; }

    /// <summary>Keys that nobody reads, with their section: probably typing errors, or settings outside section <c>Crux</c>.</summary>
    public IReadOnlyList<string> UnknownKeys { get; }

    /// <summary>Reads all sources.</summary>
    /// <exception cref="NodeStartException">A file can't be read, or a value is of the wrong kind; the message says what to do.</exception>
    public static NodeConfiguration Read(NodeFlags flags, ParseResult parsed)
    {
        var named = flags.ConfigPath(parsed);
        if (named is not null && !File.Exists(named))
            throw new NodeStartException($"There is no configuration file {named}: give --config the path of an appsettings.json.");
        try
        {
            var own = Path.GetFullPath(named ?? FileName);
            // The usual one does not see a file whose name begins with a dot; this one fails in a working directory that the user may not enter.
            using var folder = named is null ? null : new PhysicalFileProvider(Path.GetDirectoryName(own)!, ExclusionFilters.None);
            var root = new ConfigurationBuilder()
                .AddJsonFile(Path.Combine(RunningBuild.ImageDirectory, FileName), optional: true)
                .AddJsonFile(SystemPath, optional: true)
                .AddJsonFile(folder, folder is null ? own : Path.GetFileName(own), optional: true, reloadOnChange: false)
                .AddEnvironmentVariables()
                .AddInMemoryCollection(flags.Settings(parsed))
                .Build();
            var section = root.GetSection(CruxNodeOptions.Section);
            // The binder reads only .NET's spelling.
            if (section[nameof(CruxNodeOptions.KeyPeriod)] is { } period)
                section[nameof(CruxNodeOptions.KeyPeriod)] = PeriodText.TryParse(period, out var span) ? span.ToString() : throw new FormatException($"Crux:KeyPeriod is '{period}': {PeriodText.Form}");
            DemandRole(section.GetSection(nameof(CruxNodeOptions.SocketRole)));
            DemandRole(section.GetSection(nameof(CruxNodeOptions.SocketGroupRole)));
            DemandLevels(root);
            var options = Bind(section);
            Replace(options.Ranges, LastList(root, section.GetSection(nameof(options.Ranges)).Path));
            Replace(options.Contacts, LastList(root, section.GetSection(nameof(options.Contacts)).Path));
            Replace(options.Files.Offer, LastList(root, $"{section.Path}:Files:Offer"));
            var nested = UnknownIn(section.GetSection(nameof(options.Files)), typeof(FileCacheOptions))
                .Concat(UnknownIn(section.GetSection(nameof(options.S3)), typeof(S3Options)))
                .Concat(UnknownInEtcd(section.GetSection(nameof(options.Etcd))));
            return new NodeConfiguration(root, options, [.. Unknown(section).Select(key => $"Crux:{key}"), .. nested, .. Misplaced(root)]);
        }
        catch (Exception problem) when (problem is InvalidDataException or InvalidOperationException or FormatException)
        {
            // The innermost says in which line.
            var why = problem.InnerException is null ? problem.Message : $"{problem.Message} {problem.GetBaseException().Message}";
            throw new NodeStartException($"The configuration can't be read: {why}", problem);
        }
        catch (Exception closed) when (closed is UnauthorizedAccessException or IOException)
        {
            throw new NodeStartException($"The configuration can't be read: {closed.Message} The user that runs fulcrum ({Environment.UserName}) must be able to.", closed);
        }
    }

    [UnconditionalSuppressMessage("Trimming", "IL2026", Justification = "Packaging/Settings.xml keeps the types of the settings.")]
    [UnconditionalSuppressMessage("AOT", "IL3050", Justification = "The only collections are lists of strings.")]
    private static CruxNodeOptions Bind(IConfigurationSection section) => section.Get<CruxNodeOptions>() ?? new CruxNodeOptions();

    // The binder also takes a number, or a list whose numbers it combines, and so grants a role that nobody named.
    private static void DemandRole(IConfigurationSection setting)
    {
        if (setting.Value is { Length: > 0 } role && !role.Trim().All(char.IsAsciiLetter))
            throw new FormatException($"{setting.Path} is '{role}': write the name of a role, View, Operate or Trust, or for the group None.");
    }

    // Only a warning, because a stored settings file with such a value must keep working.
    private static IEnumerable<string> UnknownInEtcd(IConfigurationSection etcd) => etcd.Value is { Length: > 0 }
        ? [$"{etcd.Path} as a single value (it is a section, whose key Endpoints takes the addresses)"]
        : UnknownIn(etcd, typeof(EtcdOptions));

    // Only in files: the environment has variables such as NAME and PORT for other purposes.
    private static IEnumerable<string> Misplaced(IConfigurationRoot root) => root.Providers.OfType<JsonConfigurationProvider>()
        .SelectMany(file => file.GetChildKeys([], null))
        .Intersect(KeysOf(typeof(CruxNodeOptions)), StringComparer.OrdinalIgnoreCase)
        .Select(key => $"{key} (it belongs inside the \"Crux\" section)");

    // The logging finds out only when it is built, and throws.
    private static void DemandLevels(IConfiguration root)
    {
        foreach (var (key, value) in root.GetSection("Logging").AsEnumerable())
        {
            if (key.Contains(":LogLevel:", StringComparison.OrdinalIgnoreCase) && !string.IsNullOrEmpty(value) && !Enum.TryParse<LogLevel>(value, ignoreCase: true, out _))
                throw new FormatException($"{key} is '{value}': write one of {string.Join(", ", Enum.GetNames<LogLevel>())}.");
        }
    }

    private static string[] Items(string? text) => text?.Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries) ?? [];

    // The binder mixes the lists of two sources item by item (CRUX__RANGES__0), and drops without a word what was given as one text.
    private static string[] LastList(IConfigurationRoot root, string path)
    {
        foreach (var source in root.Providers.Reverse())
        {
            var keys = source.GetChildKeys([], path).Select(child => ConfigurationPath.Combine(path, child)).ToList();
            if (source.TryGet(path, out _) || keys.Count > 0)
                return [.. keys.Prepend(path).SelectMany(key => source.TryGet(key, out var text) ? Items(text) : [])];
        }
        return [];
    }

    private static void Replace(IList<string> configured, string[] given)
    {
        configured.Clear();
        foreach (var one in given)
            configured.Add(one);
    }

    private static List<string> Unknown(IConfigurationSection section)
    {
        var unread = section.GetChildren().Select(child => child.Key).Except(KeysOf(typeof(CruxNodeOptions)), StringComparer.OrdinalIgnoreCase).ToList();
        return unread.Count == 0 ? unread : WithoutOthers(unread);
    }

    private static IEnumerable<string> UnknownIn(
        IConfigurationSection section, [DynamicallyAccessedMembers(DynamicallyAccessedMemberTypes.PublicProperties)] Type options) => section.Value is { Length: > 0 }
        ? throw new FormatException($"{section.Path} is a section, with the keys {string.Join(", ", KeysOf(options))}.")
        : section.GetChildren().ExceptBy(KeysOf(options), child => child.Key, StringComparer.OrdinalIgnoreCase).Select(child => child.Path);

    // Services, clients and 'crux' on the same machine share files and the environment with the node. Most nodes need none of this at their start.
    private static List<string> WithoutOthers(List<string> keys) =>
        [.. keys.Except([.. KeysOf(typeof(CruxServiceOptions)), .. KeysOf(typeof(CruxClientOptions)), .. CommandKeys], StringComparer.OrdinalIgnoreCase)];

    private static IEnumerable<string> KeysOf([DynamicallyAccessedMembers(DynamicallyAccessedMemberTypes.PublicProperties)] Type options) =>
        options.GetProperties().Select(property => property.Name);
}
