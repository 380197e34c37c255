using Crux.Store.Wire;

namespace Crux.Store.Keepers;

/// <summary>One change of the roster. Exactly one of its parts is set.</summary>
/// <param name="Add">A node to add as a learner.</param>
/// <param name="Promote">A learner to make a voter.</param>
/// <param name="Remove">A learner or voter to remove.</param>
internal sealed record RosterStep(Member? Add = null, Keeper? Promote = null, Keeper? Remove = null);
