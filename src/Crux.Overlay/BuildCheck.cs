using System.Buffers.Binary;
using System.ComponentModel;
using System.Diagnostics;
using Crux.Contracts;

namespace Crux.Overlay;

/// <summary>Finds out whether an unpacked build is a fulcrum that runs on this machine, while the node keeps running.</summary>
internal static class BuildCheck
{
    private const int ElfMachineOffset = 18,
        MaxOutputChars = 600,
        TextFileBusy = 26;

    private static readonly TimeSpan AnswerLimit = TimeSpan.FromSeconds(30),
        BusyPause = TimeSpan.FromMilliseconds(50);

    /// <summary>What is wrong and what to do; null if the build fits.</summary>
    public static async Task<string?> FindProblemAsync(
        string program,
        OverlayOrder order,
        string runningVersion,
        CancellationToken cancellationToken
    )
    {
        const string Advice = "Publish the whole folder that deploy/build makes.";
        if (!File.Exists(program))
            return $"{order.Instance} has no executable '{order.Exec}'. {Advice}";
        if (ArchitectureOf(program) is { } built && ArchitectureOf("/proc/self/exe") is { } own && built != own)
            return $"{order.Instance} is built for {built}, and this node is {own}. Publish a build for {own}.";
        File.SetUnixFileMode(program, File.GetUnixFileMode(program) | UnixFileMode.UserExecute);
        var answer = await AskAsync(program, cancellationToken);
        if (ReleaseIn(answer) is not { } version)
            return $"{order.Instance} is not a fulcrum that runs here: 'fulcrum {OverlayRules.InfoCommand}' gave \"{answer}\". {Advice}";
        if (
            ProtocolVersion.FindRefusal(
                $"{order.Instance}, which is version {version},",
                ProtocolVersion.Of($"{version}")
            ) is
            { } refusal
        )
            return refusal;
        return !order.AllowOlder && version < ReleaseOf(runningVersion)
            ? $"{order.Instance} is version {version}, which is older than the running {runningVersion}. To downgrade, name it: --to {order.Instance}."
            : null;
    }

    /// <summary>The numbers at the start of a version such as <c>0.2.0+fulcrum_3</c>.</summary>
    private static Version? ReleaseOf(string version) =>
        Version.TryParse(version.Split('+', '-', ' ')[0], out var release) ? release : null;

    private static Version? ReleaseIn(string answer) =>
        answer.StartsWith(OverlayRules.InfoPrefix, StringComparison.Ordinal)
            ? ReleaseOf(answer[OverlayRules.InfoPrefix.Length..])
            : null;

    private static string? ArchitectureOf(string program)
    {
        using var file = File.OpenRead(program);
        var head = new byte[ElfMachineOffset + sizeof(ushort)];
        file.ReadAtLeast(head, head.Length, throwOnEndOfStream: false);
        return !head.AsSpan().StartsWith("\u007FELF"u8)
            ? null
            : BinaryPrimitives.ReadUInt16LittleEndian(head.AsSpan(ElfMachineOffset)) switch
            {
                3 => "x86",
                40 => "arm",
                62 => "x64",
                183 => "arm64",
                243 => "riscv64",
                var other => $"ELF machine {other}",
            };
    }

    private static async Task<string> AskAsync(string program, CancellationToken cancellationToken)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        limit.CancelAfter(AnswerLimit);
        try
        {
            using var process = await StartAsync(program, limit.Token);
            try
            {
                process.StandardInput.Close();
                var output = await Task.WhenAll(
                    ReadAsync(process.StandardOutput, limit.Token),
                    ReadAsync(process.StandardError, limit.Token)
                );
                return string.Join(
                    ' ',
                    output.SelectMany(text =>
                        text.Split('\n', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries)
                    )
                );
            }
            finally
            {
                process.Kill(entireProcessTree: true);
            }
        }
        catch (Win32Exception refused)
        {
            return refused.Message;
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            return $"no answer within {AnswerLimit.TotalSeconds} s";
        }
    }

    private static async Task<Process> StartAsync(string program, CancellationToken cancellationToken)
    {
        while (true)
        {
            try
            {
                return Process.Start(BuildCommand.For(program, [OverlayRules.InfoCommand]))!;
            }
            catch (Win32Exception busy) when (busy.NativeErrorCode == TextFileBusy)
            {
                // Another thread forked while the file was open for writing.
                await Task.Delay(BusyPause, cancellationToken);
            }
        }
    }

    private static async Task<string> ReadAsync(StreamReader output, CancellationToken cancellationToken)
    {
        var text = new char[MaxOutputChars];
        return new string(text, 0, await output.ReadBlockAsync(text, cancellationToken));
    }
}
