namespace Crux.Pastiche.Transfers;

/// <summary>Reads a sequence of blocks into the caller's buffers.</summary>
internal sealed class BlockReader(IAsyncEnumerable<ReadOnlyMemory<byte>> blocks) : IAsyncDisposable
{
    private readonly IAsyncEnumerator<ReadOnlyMemory<byte>> _blocks = blocks.GetAsyncEnumerator();
    private ReadOnlyMemory<byte> _rest;

    /// <summary>Returns 0 at the end.</summary>
    public async ValueTask<int> ReadAsync(Memory<byte> buffer)
    {
        while (_rest.IsEmpty && await _blocks.MoveNextAsync())
            _rest = _blocks.Current;
        var count = Math.Min(buffer.Length, _rest.Length);
        _rest[..count].CopyTo(buffer);
        _rest = _rest[count..];
        return count;
    }

    public ValueTask DisposeAsync() => _blocks.DisposeAsync();
}
