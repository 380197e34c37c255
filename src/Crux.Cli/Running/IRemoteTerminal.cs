using Crux.Operations.Services;

namespace Crux.Cli.Running;

/// <summary>The terminal of a caller on another machine.</summary>
internal interface IRemoteTerminal : IExecTerminal
{
    void Show(ReadOnlyMemory<byte> output);
}
