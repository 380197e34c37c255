using System.Globalization;

namespace Crux.Contracts.Instances;

/// <summary>Reads the names of signals as Docker does.</summary>
public static class SignalNames
{
    /// <summary>The two that no program can handle.</summary>
    public const int Kill = 9,
        Stop = 19;

    private const int FirstRealTime = 34,
        Last = 64;

    private static readonly string[] Signals =
    [
        "",
        "HUP",
        "INT",
        "QUIT",
        "ILL",
        "TRAP",
        "ABRT",
        "BUS",
        "FPE",
        "KILL",
        "USR1",
        "SEGV",
        "USR2",
        "PIPE",
        "ALRM",
        "TERM",
        "STKFLT",
        "CHLD",
        "CONT",
        "STOP",
        "TSTP",
        "TTIN",
        "TTOU",
        "URG",
        "XCPU",
        "XFSZ",
        "VTALRM",
        "PROF",
        "WINCH",
        "IO",
        "PWR",
    ];

    /// <summary>The number of a signal such as <c>SIGTERM</c>, <c>int</c>, <c>RTMIN+3</c> or <c>15</c>; 0 if there is none.</summary>
    public static int NumberOf(string text)
    {
        var number = text.ToUpperInvariant().Replace("SIG", "", StringComparison.Ordinal) switch
        {
            "RTMIN" => FirstRealTime,
            "RTMAX" => Last,
            ['R', 'T', 'M', 'I', 'N', '+', .. var offset] when Digits(offset) is { } above => FirstRealTime + above,
            ['R', 'T', 'M', 'A', 'X', '-', .. var offset] when Digits(offset) is { } below => Last - below,
            var name => Digits(name) ?? Array.IndexOf(Signals, name),
        };
        return number is > 0 and <= Last ? number : 0;
    }

    /// <summary>The name without <c>SIG</c>; for a real-time signal, its number.</summary>
    public static string NameOf(int number) =>
        Signals.ElementAtOrDefault(number) ?? number.ToString(CultureInfo.InvariantCulture);

    private static int? Digits(string text) =>
        byte.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number) ? number : null;
}
