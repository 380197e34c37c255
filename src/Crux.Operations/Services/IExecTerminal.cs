using Crux.Contracts.Instances;

namespace Crux.Operations.Services;

/// <summary>Where the keys and the size of a command's terminal come from.</summary>
public interface IExecTerminal
{
    /// <summary>Called when the node has answered. Returns what the command starts with.</summary>
    TerminalSpec Begin();

    /// <summary>Empty when the terminal has hung up.</summary>
    ValueTask<TerminalInput> ReadAsync(CancellationToken cancellationToken);
}
