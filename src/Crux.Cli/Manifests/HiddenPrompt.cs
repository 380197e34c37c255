using System.Text;
using Crux.Cli.Text;

namespace Crux.Cli.Manifests;

/// <summary>Reads a secret from the keyboard.</summary>
internal static class HiddenPrompt
{
    private static readonly TimeSpan KeyPollPeriod = TimeSpan.FromMilliseconds(20);

    /// <summary>Reads up to Enter without showing it. Lines that are pasted together are all read.</summary>
    public static async Task<string> ReadAsync(Terminal terminal, string prompt, CancellationToken cancellationToken)
    {
        // The first look at the keyboard turns the echo off.
        _ = Console.KeyAvailable;
        await terminal.Error.WriteAsync(prompt, cancellationToken);
        var text = new StringBuilder();
        for (
            var isEntered = false;
            !isEntered || Console.KeyAvailable;
            await Task.Delay(KeyPollPeriod, cancellationToken)
        )
        {
            while (Console.KeyAvailable)
            {
                var key = Console.ReadKey(intercept: true);
                isEntered = key.Key == ConsoleKey.Enter;
                if (key.Key == ConsoleKey.Backspace)
                    text.Length = Math.Max(0, text.Length - 1);
                else if (isEntered || key.KeyChar == '\t' || !char.IsControl(key.KeyChar))
                    text.Append(isEntered ? '\n' : key.KeyChar);
            }
        }
        await terminal.Error.WriteLineAsync(CancellationToken.None);
        return text.ToString();
    }
}
