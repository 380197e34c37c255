using Google.Protobuf;

namespace Crux.System.Tests.Lab;

/// <summary>The network namespace in which a node routes for its private networks.</summary>
internal static class NodeRouter
{
    /// <summary>What to put before a command so that it runs in there.</summary>
    public static string EnterRouter(this FulcrumHost node)
    {
        using var stored = new CodedInputStream(
            File.ReadAllBytes(Path.Combine(node.StateDirectory, "launcher/router1"))
        );
        // The third field of StoredRouter.
        while (WireFormat.GetTagFieldNumber(stored.ReadTag()) != 3)
            stored.SkipLastField();
        return $"nsenter --net -t {stored.ReadInt32()}";
    }
}
