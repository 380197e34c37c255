using Crux.Store.Wire;

namespace Crux.Store.Keepers;

/// <summary>One change of the roster. Exactly one of its parts is set.</summary>
/// <param name="Add">A node to add as a learner.</param>
/// <param name="Promote">A learner to make a voter.</param>
/// <param name="Remove">A learner or voter to remove.</param>
internal sealed record RosterStep(Member? Add = null, Keeper? Promote = null, Keeper? Remove = null)
{
    /// <summary>Whether <see cref="Remove"/> is a learner that did not catch up, so that its node must not be the next one added.</summary>
    public bool GivesUp { get; init; }
}
