using System.Buffers;
using System.Buffers.Binary;
using System.IO.Pipelines;
using Crux.Services;
using Grpc.AspNetCore.Server;
using Grpc.Core;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace Crux.Node.Users;

/// <summary>
/// The body of one call, of which gRPC is given a message only when its user's share has room for the whole of it. Until then it is not read, and HTTP/2 holds its sender back.
/// A single request counts to the end of its call, one of a stream until the next is asked for.
/// </summary>
internal sealed class MeteredRequest(HttpContext call, UserShares shares, uint user, TimeProvider time) : PipeReader, IRequestBodyPipeFeature, IDisposable
{
    /// <summary>Of one user at once: the largest message, and room for beats beside it. So little, for a message that is made to may take 200 times its size once it is parsed.</summary>
    public const int MaxHeldBytes = LocalHosting.MaxMessageBytes * 3 / 2;

    /// <summary>How long a message waits for room. Not for good: those that wait may fill the window of a connection on which the one that has the room is not complete yet.</summary>
    public static readonly TimeSpan Patience = TimeSpan.FromSeconds(2);

    /// <summary>What gRPC puts before each message: a flag, and its length.</summary>
    private const int PrefixBytes = 5;

    private readonly PipeReader _body = call.Request.BodyReader;
    private SequencePosition _start;
    private bool _isLetIn;
    private int _heldBytes;

    public PipeReader Reader => this;

    public override async ValueTask<ReadResult> ReadAsync(CancellationToken cancellationToken = default)
    {
        if (!_isLetIn && call.GetEndpoint()?.Metadata.GetMetadata<GrpcMethodMetadata>() is { Method.Type: MethodType.ClientStreaming or MethodType.DuplexStreaming })
            Dispose();
        var result = await _body.ReadAsync(cancellationToken);
        _start = result.Buffer.Start;
        if (!_isLetIn && result.Buffer.Length >= PrefixBytes)
            await LetInAsync(LengthOf(result.Buffer));
        return result;
    }

    public override bool TryRead(out ReadResult result)
    {
        result = default;
        return false;
    }

    public override void AdvanceTo(SequencePosition consumed) => AdvanceTo(consumed, consumed);

    // gRPC takes one whole message, or nothing.
    public override void AdvanceTo(SequencePosition consumed, SequencePosition examined)
    {
        _isLetIn &= consumed.Equals(_start);
        _body.AdvanceTo(consumed, examined);
    }

    public override void CancelPendingRead() => _body.CancelPendingRead();

    public override void Complete(Exception? exception = null) => _body.Complete(exception);

    /// <summary>Gives back what the call has of its user's share.</summary>
    public void Dispose()
    {
        if (_heldBytes > 0)
            shares.Return(user, _heldBytes);
        _heldBytes = 0;
    }

    private static uint LengthOf(ReadOnlySequence<byte> buffer)
    {
        Span<byte> prefix = stackalloc byte[PrefixBytes];
        buffer.Slice(0, PrefixBytes).CopyTo(prefix);
        return BinaryPrimitives.ReadUInt32BigEndian(prefix[1..]);
    }

    private static RpcException Refusal(string why) => new(new Status(StatusCode.ResourceExhausted, why));

    private async Task LetInAsync(uint length)
    {
        if (length > LocalHosting.MaxMessageBytes)
            throw Refusal($"A message of {length} bytes is more than the {LocalHosting.MaxMessageBytes} that user {user} may send to this node: make it smaller, or send it as root.");
        if (length > 0 && !await shares.TryTakeAsync(user, (int)length, Patience, time))
            throw Refusal($"The processes of user {user} have {MaxHeldBytes >> 20} MiB of requests at this node, and that is the most of one user: send it again later.");
        _heldBytes += (int)length;
        _isLetIn = true;
    }
}
