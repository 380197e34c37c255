using Crux.Services.Operator;

namespace Crux.Store;

/// <summary>What <c>crux doctor</c> says about group info.</summary>
internal static class InfoFindings
{
    /// <summary>A finding from a warning, whose last sentence says what to do.</summary>
    public static Finding Trouble(string code, string warning) =>
        warning.LastIndexOf(". ", StringComparison.Ordinal) is > 0 and var end ? new(code, true, warning[..(end + 1)], warning[(end + 2)..]) : new(code, true, warning, "");
}
