using Crux.Compose.Reading;
using Crux.Contracts.Instances;
using Crux.Khan;
using Crux.Khan.Model;

namespace Crux.Compose.Translating;

/// <summary>Translates what a container may do: <c>read_only</c>, capabilities, <c>security_opt</c> and <c>sysctls</c>.</summary>
internal static class RightsTranslator
{
    private const string Every = "ALL";

    /// <summary>These concern the whole machine, so they give a container nothing.</summary>
    private static readonly string[] Powerless = ["SYS_TIME", "SYS_MODULE", "SYS_NICE", "SYS_RESOURCE", "IPC_LOCK"];

    public static void Translate(Statement statement)
    {
        statement.With("read_only", flag =>
        {
            if (flag.AsFlag("read_only"))
                statement.Add(flag, "read-only");
        });
        List<string> added = [];
        statement.WithEach("cap_add", item => added.Add(AddCapability(statement, item)));
        statement.With("cap_drop", list => DropCapabilities(statement, list, added));
        statement.WithEach("security_opt", option => Security(statement, option));
        // Docker filters every container. Khan's default does so only in a private network.
        if (statement.IsOnHostNetwork && !statement.Lines.Exists(line => line.Code == "seccomp off"))
            statement.Add(statement.Service, "seccomp on");
        foreach (var (name, value) in statement.Service.TakeAll("sysctls")?.AsMap("sysctls") ?? [])
            statement.Try(() => Sysctl(statement, name, value));
    }

    private static string NameOf(Node item, string key) =>
        item.AsPlain(key).ToUpperInvariant().Replace("CAP_", "", StringComparison.Ordinal);

    private static string AddCapability(Statement statement, Node item)
    {
        var name = NameOf(item, "cap_add");
        if (name is Every or "" || !name.All(c => char.IsAsciiLetter(c) || c == '_'))
            throw new ComposeException(
                item.Place,
                "cap_add",
                "Name each capability that the program needs, such as NET_ADMIN."
            );
        // The rule that keeps it inside is in its own network namespace.
        if (statement.IsInternal && name is "NET_ADMIN")
        {
            throw new ComposeException(
                item.Place,
                "cap_add",
                $"With {name} it could connect to other machines, although it has no network "
                    + "that leads outside. Remove the capability, or give the service such a network."
            );
        }
        if (Powerless.Contains(name))
        {
            statement.Note(item, "cap_add", $"{name} is left out: it gives a container no rights over the machine.");
        }
        else if (!CapabilityNames.OfDocker.Contains(name))
        {
            ContainerTranslator.AskConsent(statement, item, $"capability {name}");
            statement.Add(item, $"capability {name}");
        }
        return name;
    }

    // As in Docker, 'cap_add' wins.
    private static void DropCapabilities(Statement statement, Node list, List<string> added)
    {
        var names = list.AsList("cap_drop").ConvertAll(item => NameOf(item, "cap_drop"));
        if (names.Find(name => name != Every && !CapabilityNames.All.Contains(name)) is { } unknown)
            throw new ComposeException(
                list.Place,
                "cap_drop",
                $"There is no capability '{unknown}'. Correct it, or write ALL."
            );
        var kept = CapabilityNames.OfDocker.Intersect(added).ToList();
        var dropped = CapabilityNames.OfDocker.Intersect(names).Except(kept).ToList();
        if (names.Contains(Every))
            statement.Add(
                list,
                kept.Count == 0 ? "drop-capabilities all" : $"drop-capabilities all except {string.Join(", ", kept)}"
            );
        else if (dropped.Count > 0)
            statement.Add(list, $"drop-capabilities {string.Join(", ", dropped)}");
    }

    private static void Security(Statement statement, Node option)
    {
        switch (option.AsPlain("security_opt").Split([':', '='], 2))
        {
            case ["seccomp", "unconfined"]:
                statement.Add(option, "seccomp off");
                break;
            case ["no-new-privileges"] or ["no-new-privileges", "true"]:
                statement.Add(option, "file-capabilities off");
                break;
            case ["no-new-privileges", "false"]
            or ["seccomp", "builtin"]
            or ["apparmor", "unconfined"]
            or ["label", "disable"]:
                break;
            case ["systempaths", "unconfined"]:
                statement.Note(
                    option,
                    "security_opt",
                    $"'{option.Text}' is ignored: the machine's files in /proc and /sys stay hidden."
                );
                break;
            default:
                throw new ComposeException(
                    option.Place,
                    "security_opt",
                    $"Crux can't enforce '{option.Text}'. Remove it, if the service "
                        + "may run with only Crux's seccomp filter and a user namespace."
                );
        }
    }

    private static void Sysctl(Statement statement, string name, Node value)
    {
        if (!SysctlRules.IsOwn(name))
            throw new ComposeException(
                value.Place,
                "sysctls",
                $"{name} is a setting of the whole machine, which Docker refuses too. Set it on the nodes, and remove it here."
            );
        if (value.IsNull)
            throw new ComposeException(value.Place, "sysctls", $"{name} has no value. Write {name}=VALUE.");
        var text = value.AsPlain("sysctls");
        // The kernel takes only the gids that the container has.
        if (
            name == "net.ipv4.ping_group_range"
            && text.Split([' ', '\t'], StringSplitOptions.RemoveEmptyEntries) is [var first, var last]
        )
            text = $"{Within(first)} {Within(last)}";
        statement.Add(value, $"sysctl {KhanText.Quote(name)} = {KhanText.Quote(text)}");

        static string Within(string gid) =>
            long.TryParse(gid, provider: null, out var number) && number > ushort.MaxValue ? $"{ushort.MaxValue}" : gid;
    }
}
