using Crux.Machines.Flock.Codec;

namespace Crux.Machines.Tests.Flock;

/// <summary>Frames of the stand-in for the cipher, which hides nothing.</summary>
internal static class PlainFrame
{
    public static MessageKind KindOf(byte[] frame) => (MessageKind)frame[FrameHeader.SizeBytes];
}
