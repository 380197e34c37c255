using Crux.Linux;

namespace Crux.Cli.Text;

/// <summary>Where a command writes, and what can be shown there.</summary>
internal sealed record Terminal
{
    /// <summary>The width that people's tables are laid out for where nobody knows better.</summary>
    public const int DefaultWidth = 80;

    /// <summary>The answer, and nothing else.</summary>
    public required TextWriter Out { get; init; }

    /// <summary>What went wrong, and words about the command itself.</summary>
    public required TextWriter Error { get; init; }

    /// <summary>Columns of the screen; null where output goes to a file or a pipe, and lines are never broken.</summary>
    public int? Width { get; init; }

    /// <summary>Whether <see cref="Error"/> is a screen, wherever the answer goes: somebody waits there, and wants to see progress.</summary>
    public bool IsWatched { get; init; }

    /// <summary>Whether colours are shown.</summary>
    public bool Colours { get; init; }

    /// <summary>Ends when nobody reads <see cref="Out"/> any more.</summary>
    public Func<Task> ReaderLeaves { get; init; } = () => Task.Delay(Timeout.Infinite);

    /// <summary>Opens standard input.</summary>
    public Func<Stream> OpenInput { get; init; } = () => Stream.Null;

    /// <summary>Opens standard output for bytes that need not be text.</summary>
    public Func<Stream> OpenOutput { get; init; } = () => Stream.Null;

    /// <summary>The same for standard error.</summary>
    public Func<Stream> OpenError { get; init; } = () => Stream.Null;

    /// <summary>Whether standard input is a keyboard.</summary>
    public bool IsTyped { get; init; }

    /// <summary>Reads an environment variable.</summary>
    public required Func<string, string?> Variable { get; init; }

    /// <summary>The names of all environment variables.</summary>
    public IEnumerable<string> VariableNames { get; init; } = [];

    /// <summary>The terminal of this process. Colours only on a screen, and not where NO_COLOR is set or TERM is dumb.</summary>
    public static Terminal OfProcess()
    {
        var screen = !Console.IsOutputRedirected;
        return new Terminal
        {
            Out = Console.Out,
            Error = Console.Error,
            Width = screen ? ScreenWidth() : null,
            IsWatched = !Console.IsErrorRedirected,
            Colours = screen && string.IsNullOrEmpty(Environment.GetEnvironmentVariable("NO_COLOR")) && Environment.GetEnvironmentVariable("TERM") is not ("dumb" or null),
            ReaderLeaves = OutputReader.LeaveAsync,
            OpenInput = Console.OpenStandardInput,
            OpenOutput = Console.OpenStandardOutput,
            OpenError = Console.OpenStandardError,
            IsTyped = !Console.IsInputRedirected,
            Variable = Environment.GetEnvironmentVariable,
            VariableNames = Environment.GetEnvironmentVariables().Keys.Cast<string>(),
        };
    }

    private static int ScreenWidth()
    {
        try
        {
            return Console.WindowWidth > 0 ? Console.WindowWidth : DefaultWidth;
        }
        catch (IOException)
        {
            return DefaultWidth;
        }
    }
}
