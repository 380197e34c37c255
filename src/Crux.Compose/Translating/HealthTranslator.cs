using Crux.Compose.Reading;
using Crux.Contracts.Instances;

namespace Crux.Compose.Translating;

/// <summary>Translates <c>healthcheck</c>, and how a service is stopped.</summary>
internal static class HealthTranslator
{
    private const long DefaultMs = 30_000,
        MinIntervalMs = 100,
        SecondMs = 1_000,
        HourMs = 3_600_000,
        DayMs = 24 * HourMs;
    private const int DefaultRetries = 3,
        MaxRetries = 1_000;

    public static void Translate(Statement statement)
    {
        statement.With("healthcheck", check => Check(statement, check));
        statement.Try(() => Stop(statement));
    }

    private static void Check(Statement statement, Node check)
    {
        var test = check.Take("test")?.AsList("test") ?? [];
        var isOff = check.Take("disable")?.AsFlag("disable") is true || test is [{ Text: "NONE" }, ..];
        // Until the check has passed once, it runs every second.
        check.Take("start_interval");
        if (isOff || statement.IsJob)
        {
            statement.Service.TakeAll("healthcheck");
            statement.Add(check, "check none", isOff ? "" : "a job has no health check");
            return;
        }
        // Without 'test', what the file does not say stays as the image has it.
        var usual = test.Count == 0 ? null : Units.DurationText(DefaultMs);
        var retries = check.Take("retries") is { } count ? Math.Min(Units.Whole(count, "retries"), MaxRetries) : 0;
        if (retries == 0 && test.Count > 0)
            retries = DefaultRetries;
        var timing =
            Clause("every", "interval", MinIntervalMs, HourMs, usual)
            + Clause("timeout", "timeout", SecondMs, HourMs, usual)
            + (retries > 0 ? $" failures {retries}" : "")
            + Clause("start", "start_period", SecondMs, DayMs);
        var kind =
            test.Count == 0
                ? "image"
                : $"exec {CommandText.Of(statement, CommandOf(check, test), "healthcheck", "COMPOSE_CHECK", hasProgram: true)}";
        statement.Add(check, $"check {kind}{timing}");

        string Clause(string word, string key, long minMs, long maxMs, string? otherwise = null)
        {
            var given = check.Take(key) is { } value ? Time(statement, value, key, minMs, maxMs) : null;
            return (given ?? otherwise) is { } time ? $" {word} {time}" : "";
        }
    }

    private static List<Node> CommandOf(Node check, List<Node> test) =>
        test switch
        {
            [{ Text: "CMD-SHELL" }, var script, ..] => [check.With("/bin/sh"), check.With("-c"), script],
            [{ Text: "CMD" }, _, ..] => test[1..],
            _ => throw check.Wrong("test", "a string, or a list that starts with CMD, CMD-SHELL or NONE"),
        };

    // Null for 0, which stands for the default.
    private static string? Time(Statement statement, Node value, string key, long minMs, long maxMs)
    {
        var given = Units.Milliseconds(value, key);
        var text = Units.DurationText(Math.Clamp(given, minMs, maxMs));
        if (given > 0 && (given < minMs || given > maxMs))
            statement.Note(value, key, $"'{key}' becomes {text}, the nearest that Crux allows.");
        return given > 0 ? text : null;
    }

    private static void Stop(Statement statement)
    {
        var (signal, grace) = (statement.Service.Take("stop_signal"), statement.Service.Take("stop_grace_period"));
        int? number = signal is null ? null : SignalNames.NumberOf(signal.AsPlain("stop_signal"));
        if (number is 0 or SignalNames.Stop)
            throw signal!.Wrong("stop_signal", "a signal that ends a program, such as SIGTERM, SIGINT or SIGRTMIN+3");
        var name = number is { } known ? SignalNames.NameOf(known) : null;
        var within = grace is null ? "" : $" within {Time(statement, grace, "stop_grace_period", 1, HourMs) ?? "1ms"}";
        if (number == SignalNames.Kill)
            statement.Add(signal!, "stop within 1ms");
        else if ((signal ?? grace) is { } at)
            statement.Add(at, $"stop{(name is null ? "" : $" signal {name}")}{within}");
    }
}
