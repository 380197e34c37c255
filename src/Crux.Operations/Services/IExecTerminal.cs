using Crux.Contracts.Instances;

namespace Crux.Operations.Services;

/// <summary>Where the keys and the size of a command's terminal come from.</summary>
public interface IExecTerminal
{
    /// <summary>Called when the node has answered. Returns what the command starts with.</summary>
    TerminalSpec Begin();

    /// <summary>Called when the command runs. Until then, Ctrl-C is not a key.</summary>
    void Listen() { }

    /// <summary>Empty when the terminal has hung up.</summary>
    ValueTask<TerminalInput> ReadAsync(CancellationToken cancellationToken);
}
