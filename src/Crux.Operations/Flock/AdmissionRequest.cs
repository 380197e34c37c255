using Crux.Machines.Flock.Authority;

namespace Crux.Operations.Flock;

/// <summary>How new nodes are to be admitted.</summary>
/// <param name="Mode">"open" or "approve".</param>
/// <param name="Expected">How many members there are, if they are to be named.</param>
public sealed record AdmissionRequest(string Mode, int? Expected)
{
    /// <exception cref="Failure">The values don't go together.</exception>
    public AdmissionRequest Check() =>
        (Mode, Expected) switch
        {
            ("open", not null) => throw new Failure(
                ExitCode.Usage,
                "--expect goes with approve: open admission needs no list of members."
            ),
            (_, < 1 or > MemberRoll.MaxMembers) => throw new Failure(
                ExitCode.Usage,
                $"--expect is 1 to {MemberRoll.MaxMembers}: in a larger flock members can't be named. Leave it out."
            ),
            _ => this,
        };
}
