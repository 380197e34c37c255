using Crux.Protos.Samples;
using Grpc.Core;

namespace GalumphPlugin;

/// <summary>Remembers the newest hundred names. One object serves all calls.</summary>
internal sealed class GalumphService(string servedBy) : Galumph.GalumphBase
{
    private const int MaxNames = 100;

    private readonly Queue<string> _names = new();

    public override Task<RegisterReply> Register(GalumphInstance request, ServerCallContext context)
    {
        lock (_names)
        {
            if (_names.Count == MaxNames)
                _names.Dequeue();
            _names.Enqueue(request.Name);
            return Task.FromResult(new RegisterReply { Count = (uint)_names.Count, ServedBy = servedBy });
        }
    }

    public override Task<TableReply> Table(TableRequest request, ServerCallContext context)
    {
        lock (_names)
            return Task.FromResult(new TableReply { Names = { _names }, ServedBy = servedBy });
    }
}
