using Crux.Machines.Flock.Events;

namespace Crux.Machines.Flock.Membership;

/// <summary>A copy that was put aside, and in whose place nobody has joined since.</summary>
/// <param name="Copy">Which, and of whom.</param>
/// <param name="At">When it was found, or last refused by this node. Until it is started again it says nothing, whether it runs or not.</param>
public sealed record CloneSighting(CloneSeen Copy, Instant At);
