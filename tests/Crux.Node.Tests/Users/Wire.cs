using System.IO.Pipelines;

namespace Crux.Node.Tests.Users;

/// <summary>The node's end of a connection, whose other end the test has.</summary>
internal sealed class Wire : IDuplexPipe
{
    public Pipe From { get; } = new();

    public Pipe To { get; } = new();

    public PipeReader Input => From.Reader;

    public PipeWriter Output => To.Writer;
}
