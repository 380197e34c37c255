using System.Buffers;
using Microsoft.AspNetCore.Connections;

namespace Crux.Pastiche.S3;

/// <summary>Gives Kestrel blocks of 128 KiB. With its own blocks it reads an upload in system calls of 4 KiB.</summary>
internal sealed class LargeBlockPool : MemoryPool<byte>, IMemoryPoolFactory<byte>
{
    public override int MaxBufferSize => 128 << 10;

    public MemoryPool<byte> Create(MemoryPoolOptions? options = null) => this;

    public override IMemoryOwner<byte> Rent(int minBufferSize = -1) =>
        Shared.Rent(Math.Max(minBufferSize, MaxBufferSize));

    protected override void Dispose(bool disposing)
    {
        // The blocks belong to the shared pool.
    }
}
