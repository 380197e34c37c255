using System.Diagnostics;

namespace Crux.Plumbing;

/// <summary>Runs a program to its end.</summary>
public static class ChildProcess
{
    /// <summary>Keeps all its output in memory. At a cancellation it is killed with its children, and has exited when this throws.</summary>
    /// <exception cref="System.ComponentModel.Win32Exception">It can't be started.</exception>
    public static Task<ChildResult> RunAsync(ProcessStartInfo start, CancellationToken cancellationToken) =>
        RunAsync(start, input: null, cancellationToken);

    /// <summary>The same with a short text for its standard input, which must fit into a pipe.</summary>
    public static async Task<ChildResult> RunAsync(
        ProcessStartInfo start,
        string? input,
        CancellationToken cancellationToken
    )
    {
        start.RedirectStandardInput |= input is not null;
        start.RedirectStandardOutput = true;
        start.RedirectStandardError = true;
        using var process = Process.Start(start)!;
        using var output = new MemoryStream();
        try
        {
            if (input is not null)
            {
                await process.StandardInput.WriteAsync(input);
                process.StandardInput.Close();
            }
            var errors = process.StandardError.ReadToEndAsync(cancellationToken);
            var copying = process.StandardOutput.BaseStream.CopyToAsync(output, cancellationToken);
            await Task.WhenAll(errors, copying, process.WaitForExitAsync(cancellationToken));
            return new(process.ExitCode, output.ToArray(), await errors);
        }
        catch (OperationCanceledException)
        {
            process.Kill(entireProcessTree: true);
            await process.WaitForExitAsync(CancellationToken.None);
            throw;
        }
    }
}
