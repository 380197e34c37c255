using System.Text.Json.Nodes;
using Crux.Contracts.Instances;

namespace Crux.Launcher.Containers;

/// <summary>Turns an image's <c>HEALTHCHECK</c> into an exec check. It does no IO.</summary>
internal static class ImageCheck
{
    private const int DefaultPeriodMs = 30_000,
        DefaultTimeoutMs = 30_000,
        DefaultFailures = 3;

    /// <summary>Larger values are lowered to these.</summary>
    private const int MaxPeriodMs = 3_600_000,
        MaxTimeoutMs = 3_600_000,
        MaxStartPeriodMs = 86_400_000,
        MaxFailures = 1_000;

    /// <summary>Shorter times are raised to these. A check's time includes the start of the runtime.</summary>
    private const int MinPeriodMs = 100,
        MinTimeoutMs = 1_000;

    private const long NanosecondsPerMs = 1_000_000;

    /// <summary>Null if the image has no check.</summary>
    /// <param name="run">The <c>config</c> object of the image's configuration.</param>
    /// <exception cref="InstanceRefusedException">The check is malformed, or the spec demands one that the image lacks.</exception>
    public static CheckSpec? Read(JsonNode? run, ContainerSpec container)
    {
        try
        {
            if (CommandOf(run) is not { } command)
            {
                return container.ImageCheck == ImageCheckUse.Required
                    ? throw new InstanceRefusedException(
                        "The image has no HEALTHCHECK. Replace 'check image' with another check."
                    )
                    : null;
            }
            var check = run!["Healthcheck"]!;
            return new()
            {
                Kind = CheckKind.Exec,
                FromImage = true,
                Command = { command.Select(word => new Template { Parts = { new TemplatePart { Literal = word } } }) },
                PeriodMs =
                    container.CheckPeriodMs > 0
                        ? container.CheckPeriodMs
                        : Time(check["Interval"], DefaultPeriodMs, MinPeriodMs, MaxPeriodMs),
                TimeoutMs =
                    container.CheckTimeoutMs > 0
                        ? container.CheckTimeoutMs
                        : Time(check["Timeout"], DefaultTimeoutMs, MinTimeoutMs, MaxTimeoutMs),
                MaxFailures =
                    container.CheckFailures > 0 ? container.CheckFailures
                    : (long?)check["Retries"] is long retries and > 0 ? (int)Math.Min(retries, MaxFailures)
                    : DefaultFailures,
                StartPeriodMs =
                    container.CheckStartPeriodMs > 0
                        ? container.CheckStartPeriodMs
                        : Time(check["StartPeriod"], 0, 0, MaxStartPeriodMs),
            };
        }
        catch (Exception problem) when (problem is InvalidOperationException or FormatException)
        {
            throw new InstanceRefusedException(
                "The image's HEALTHCHECK is malformed. Add 'check none', or another check."
            );
        }
    }

    private static string[]? CommandOf(JsonNode? run)
    {
        string[]? command = ImageConfig.Strings(run?["Healthcheck"]?["Test"]) switch
        {
            [] or ["NONE", ..] => null,
            ["CMD", .. var words] => words,
            ["CMD-SHELL", var first, .. var rest] =>
            [
                .. ImageConfig.Strings(run?["Shell"]) is [_, ..] shell ? shell : ["/bin/sh", "-c"],
                first,
                .. rest,
            ],
            _ => [],
        };
        return command is null || (command is [{ Length: > 0 }, ..] && !command.Any(word => word.Contains('\0')))
            ? command
            : throw new FormatException();
    }

    private static int Time(JsonNode? nanoseconds, int defaultMs, int minMs, int maxMs) =>
        (long?)nanoseconds is long value and > 0 ? (int)Math.Clamp(value / NanosecondsPerMs, minMs, maxMs) : defaultMs;
}
