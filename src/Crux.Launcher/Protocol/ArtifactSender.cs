using Crux.Contracts.Instances;
using Google.Protobuf;

namespace Crux.Launcher.Protocol;

/// <summary>Sends the launcher the files of an artifact.</summary>
public static class ArtifactSender
{
    /// <summary>Sends the named or the next file whenever the launcher asks for one, and returns its first other reply.</summary>
    public static async Task<Reply> AnswerAsync(
        LauncherCall call,
        IReadOnlyList<string> paths,
        CancellationToken cancellationToken
    )
    {
        var reply = await call.ReceiveAsync(cancellationToken);
        for (var sent = 0; reply.SendArtifact; sent++)
        {
            await SendArtifactAsync(
                call,
                paths.ElementAtOrDefault(reply.HasFilePlace ? reply.FilePlace : sent),
                cancellationToken
            );
            reply = await call.ReceiveAsync(cancellationToken);
        }
        return reply;
    }

    private static async Task SendArtifactAsync(LauncherCall call, string? path, CancellationToken cancellationToken)
    {
        try
        {
            await using var file = File.OpenRead(
                path
                    ?? throw new InstanceRefusedException(
                        "This node has no copy of the artifact. See 'crux files where'."
                    )
            );
            var buffer = new byte[Wire.ChunkBytes];
            for (var count = -1; count != 0; )
            {
                count = await file.ReadAsync(buffer, cancellationToken);
                if (
                    !await call.TrySendAsync(
                        new Request { Chunk = UnsafeByteOperations.UnsafeWrap(buffer.AsMemory(0, count)) },
                        cancellationToken
                    )
                )
                    return;
            }
        }
        catch (Exception problem) when (problem is IOException or UnauthorizedAccessException)
        {
            throw new InstanceRefusedException($"The artifact can't be read: {problem.Message}", problem);
        }
    }
}
