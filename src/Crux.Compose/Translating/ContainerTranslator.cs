using System.Globalization;
using Crux.Compose.Reading;
using Crux.Khan;
using Crux.Khan.Model;

namespace Crux.Compose.Translating;

/// <summary>Translates what a container gets besides its volumes: memory file systems, limits, devices and rights.</summary>
internal static class ContainerTranslator
{
    private const int DefaultPeriodMicroseconds = 100_000;

    public static void Translate(Statement statement)
    {
        TmpfsTranslator.Translate(statement);
        statement.With("ulimits", limits =>
            limits.AsMap("ulimits").Keys.ToList().ForEach(name => statement.Try(() => Ulimit(statement, name, limits)))
        );
        statement.Try(() => Processes(statement));
        statement.Try(() => CpuQuota(statement));
        statement.WithEach("devices", device =>
        {
            var permissions = device.Take("permissions")?.AsPlain("devices") ?? "rw";
            var source = device.Take("source")
                ?? throw device.Wrong("devices", "a list of paths, or of maps with 'source'");
            var isRestricted =
                !permissions.Contains('r', StringComparison.Ordinal)
                || !permissions.Contains('w', StringComparison.Ordinal);
            Device(
                statement,
                device,
                source.AsPlain("devices"),
                (device.Take("target") ?? source).AsPlain("devices"),
                isRestricted
            );
        });
        if (statement.Service["logging"]?["driver"]?.Text == "none")
        {
            statement.Add(statement.Service.TakeAll("logging")!, "logs off");
            statement.Revise("", "logs off", "its output is no longer kept");
        }
        RightsTranslator.Translate(statement);
        ResolverTranslator.Translate(statement);
        if (statement.Service["pid"] is { Text: "host" } pid)
        {
            statement.Service.Take("pid");
            AskConsent(statement, pid, "pid host");
            statement.Add(pid, "pid host");
        }
        // As with Compose the program has pid 1, which images with an init of their own need.
        var init = statement.Service.Take("init");
        statement.Add(init ?? statement.Service, init?.AsFlag("init") is true ? "init on" : "init off");
    }

    /// <summary>Has the files mounted, as Docker does. A program could replace a link, and lose that write with the next update.</summary>
    /// <remarks>Call it last. Only a link shows the new file after <c>on change signal</c>.</remarks>
    public static void MountFiles(Statement statement)
    {
        var settings = statement.Lines.ConvertAll(line => line.Code.Split(' ')[0].ToLowerInvariant());
        if (settings.Contains("file") && !settings.Contains("on") && !settings.Contains("file-links"))
            statement.Add(statement.Service, "file-links off");
    }

    /// <param name="isRestricted">Whether the container must not both read and write it.</param>
    public static void Device(Statement statement, Node at, string source, string target, bool isRestricted)
    {
        if (!source.StartsWith("/dev/", StringComparison.Ordinal))
            throw new ComposeException(
                at.Place,
                "devices",
                $"'{source}' is not below /dev. Name the device's files there."
            );
        if (isRestricted)
        {
            throw new ComposeException(
                at.Place,
                "devices",
                $"Crux gives a device only for both reading and writing. Remove {source}, or allow both."
            );
        }
        var grant = $"device {KhanText.Quote(source)}";
        AskConsent(statement, at, grant);
        statement.Add(at, source == target ? grant : $"{grant} at {KhanText.Quote(target)}");
    }

    public static void AskConsent(Statement statement, Node at, string grant) =>
        statement.Todo(
            at,
            "consent",
            $"It runs only on a node that consents. There, 'sudo crux node consent {statement.List}' adds this line to /etc/crux/consent: {grant}"
        );

    private static void Processes(Statement statement)
    {
        var own = statement.Service.Take("pids_limit");
        var limit = statement.Service["deploy"]?["resources"]?["limits"]?.Take("pids") ?? own;
        if (limit is null or { Text: "0" or "-1" })
            return;
        var count = Units.Whole(limit, "pids_limit");
        if (count > ProgramSettings.MostProcesses)
            statement.Note(
                limit,
                "pids_limit",
                $"An instance has at most {ProgramSettings.MostProcesses} processes and threads."
            );
        else
            statement.Add(limit, $"processes {count}");
    }

    private static void CpuQuota(Statement statement)
    {
        var period = statement.Service.Take("cpu_period");
        if (statement.Service.Take("cpu_quota") is not { Text: not ("0" or "-1") } quota)
            return;
        if ((statement.Service["cpus"] ?? statement.Service["deploy"]?["resources"]?["limits"]?["cpus"]) is not null)
            throw new ComposeException(
                quota.Place,
                "cpu_quota",
                "'cpu_quota' can't go with 'cpus'. Remove one of them."
            );
        var microseconds = period is null or { Text: "0" }
            ? DefaultPeriodMicroseconds
            : Units.Whole(period, "cpu_period");
        var cores = (double)Units.Whole(quota, "cpu_quota") / microseconds;
        statement.Add(quota, string.Create(CultureInfo.InvariantCulture, $"cpu {cores:0.###}"));
    }

    private static void Ulimit(Statement statement, string name, Node limits)
    {
        var limit = limits.Take(name) ?? throw limits.Wrong(name, "a number");
        limit.Take("soft");
        limit.Take("hard");
        // Linux ignores the first, and the others concern priorities that a container does not get.
        if (name is "rss" or "nice" or "rtprio" or "rttime")
        {
            statement.Note(limit, "ulimits", $"The limit '{name}' keeps its default.");
            return;
        }
        if (
            name
            is not (
                "nofile"
                or "nproc"
                or "locks"
                or "sigpending"
                or "as"
                or "core"
                or "data"
                or "fsize"
                or "memlock"
                or "msgqueue"
                or "stack"
                or "cpu"
            )
        )
            throw new ComposeException(
                limit.Place,
                "ulimits",
                $"There is no limit '{name}'. Correct it, or remove it."
            );
        var (soft, hard) = (Value(limit["soft"] ?? limit), Value(limit["hard"] ?? limit));
        statement.Add(limit, soft == hard ? $"ulimit {name} {soft}" : $"ulimit {name} {soft} hard {hard}");

        string Value(Node value) =>
            (long.TryParse(value.AsPlain(name), CultureInfo.InvariantCulture, out var number), number, name) switch
            {
                (false, _, _) => throw value.Wrong(name, "a number"),
                (_, < 0, "nofile") => "1048576",
                (_, < 0, _) => "unlimited",
                (_, 0, _) or (_, _, "nofile" or "nproc" or "locks" or "sigpending") => $"{number}",
                (_, _, "cpu") => $"{number}s",
                _ => Units.SizeText(number),
            };
    }
}
