namespace Crux.Operations;

/// <summary>Who has asked for an operation: a user of the command line, or a request of the API.</summary>
public interface ICaller
{
    /// <summary>Whether a program reads the result. It gets everything, where a person would get a summary.</summary>
    bool IsProgram { get; }

    /// <summary>Whether the caller has sent its files, and has no other access to this machine.</summary>
    bool IsRemote { get; }

    /// <summary>Whether somebody is there to answer <see cref="ConfirmAsync"/>.</summary>
    bool CanConfirm { get; }

    /// <summary>Adds a sentence to the answer that its reader must not miss.</summary>
    void Warn(string text);

    /// <summary>Tells a person at once that a step is done. A program gets only the result.</summary>
    void Report(string line);

    /// <summary>Writes a line to the caller's log at once, apart from the answer.</summary>
    void Log(string line);

    /// <summary>The same for a warning, which the log must have even if the operation is cut short.</summary>
    void LogWarning(string text);

    IProgressDisplay StartProgress();

    /// <summary>Is called for each new connection, before it is used.</summary>
    Task NoteConnectedAsync(NodeConnection node, CancellationToken cancellationToken) => Task.CompletedTask;

    /// <summary>Asks a question of yes or no.</summary>
    Task<bool> ConfirmAsync(string question, CancellationToken cancellationToken);

    Stream OpenInput();

    /// <summary>The caller's environment variable; null if it is not set.</summary>
    string? Variable(string name);

    IEnumerable<string> VariableNames => [];

    /// <summary>Whether an operation may read this file or folder for the caller.</summary>
    bool MayRead(string path);
}
