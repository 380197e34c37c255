using System.Diagnostics;
using Crux.Operations;

namespace Crux.Cli.Tests;

/// <summary>What becomes of an answer that can't be written.</summary>
public sealed class OutputTests
{
    [Theory]
    [InlineData("status --json > /dev/full", ExitCode.Refused)]
    [InlineData("status > /dev/full", ExitCode.Refused)]
    [InlineData("status --json > /dev/full 2> /dev/full", ExitCode.Refused)]
    [InlineData("status --socket /none 2> /dev/full", ExitCode.Unreachable)]
    public async Task A_full_disk_under_the_answer_is_an_exit_code_and_no_crash(string command, int code)
    {
        await using var node = await StaticNode.StartAsync();
        var run = await ProcessRun.OfAsync(new ProcessStartInfo("sh", ["-c", $"{ProcessRun.Crux} {command}"]) { Environment = { [NodeSocket.Variable] = node.Socket } });
        Assert.Equal(code, run.Code);
        Assert.DoesNotContain("Unhandled", run.Error, StringComparison.Ordinal);
    }
}
