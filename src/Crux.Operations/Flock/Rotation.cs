using Crux.Protos;

namespace Crux.Operations.Flock;

/// <summary>Watches a new generation of keys come into use.</summary>
public static class Rotation
{
    private static readonly TimeSpan Period = TimeSpan.FromMilliseconds(500);

    /// <summary>Waits until the keys here are as <paramref name="isOver"/> wants them, and tells how it goes; the last answer, done or not.</summary>
    public static async Task<GetKeysReply> FollowAsync(Session session, NodeConnection node, Func<GetKeysReply, bool> isOver, CancellationToken cancellationToken)
    {
        var told = "";
        // What was asked before took its part of the command's time.
        var until = node.Deadline - (2 * Period);
        while (true)
        {
            var keys = await node.Operator.GetKeysAsync(new GetKeysRequest(), node.Within(cancellationToken));
            if (isOver(keys))
                return keys;
            var text = keys.Next == 0 ? "Waiting for the leader to begin."
                : keys.Needed == 0 ? $"Generation {keys.Next} is made; the leader counts who holds it."
                : $"Generation {keys.Next}: {keys.Holding} of {keys.Needed} members hold it.";
            if (text != told)
                session.Report(told = text);
            if (DateTime.UtcNow > until)
                return keys;
            await Task.Delay(Period, cancellationToken);
        }
    }

    /// <summary>Says what came of it; the exit code.</summary>
    public static int Tell(Session session, GetKeysReply keys, bool isDone)
    {
        if (isDone)
            return ExitCode.Ok;
        session.Warn(keys.Missing.Count > 0
            ? $"Not done: these members don't hold generation {keys.Next} yet: {string.Join(", ", keys.Missing)}. The rotation continues in the background; to finish without them: crux key rotate --exclude NODE. While the secret is being replaced, an excluded node needs the new flock file and a restart."
            : "Not done yet; the rotation continues in the background. See 'crux key show'.");
        return ExitCode.No;
    }

    /// <summary>A secret's tag, for people.</summary>
    public static string Hex(uint secretTag) => $"{secretTag:x4}";

    /// <summary>How the keys are, for people.</summary>
    public static string Describe(GetKeysReply keys) => keys.Generation == 0
        ? "the flock file's secret; keys of its own come with the first fenced leader"
        : $"generation {keys.Generation}, {SpanText.Brief(keys.Age.ToTimeSpan())} old, epoch {keys.Epoch}";
}
