namespace Crux.Services.Operator;

/// <summary>Warnings for <c>crux status</c> from the parts of a node that this project doesn't know.</summary>
public interface IStatusWarnings
{
    /// <summary>The warnings that hold now.</summary>
    IEnumerable<string> Warnings { get; }

    /// <summary>What those parts learn by asking other nodes, for both <c>crux status</c> and <c>crux doctor</c>.</summary>
    Task<IEnumerable<Finding>> AskOthersAsync(CancellationToken cancellationToken);

    /// <summary>The findings of those parts for <c>crux doctor</c>.</summary>
    Task<IEnumerable<Finding>> ExamineAsync(CancellationToken cancellationToken);

    /// <summary>What they know to be wrong between this node and another, for <c>crux doctor NODE</c>.</summary>
    IEnumerable<Finding> ExaminePeer(NodeId peer) => [];
}
