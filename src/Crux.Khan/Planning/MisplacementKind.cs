namespace Crux.Khan.Planning;

/// <summary>Why a plan has no place for an instance that exists.</summary>
public enum MisplacementKind
{
    /// <summary>The statement still wants it, its node no longer suits, and no other node can take it.</summary>
    NoOtherNode,

    /// <summary>Its node is in order, but a count that depends on the nodes has become smaller.</summary>
    BeyondCount,

    /// <summary>A rule has removed its node, and with it the wish for an instance.</summary>
    NodeRemoved,

    /// <summary>It runs <c>on nodes(…)</c>, and that service has left its node.</summary>
    LeftBehind,
}
