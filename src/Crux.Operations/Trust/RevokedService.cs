namespace Crux.Operations.Trust;

/// <summary>Whose keys are taken back, as it was written.</summary>
/// <param name="Nodes">Where.</param>
/// <param name="Service">An instance or a client's name.</param>
/// <param name="To">Whom the keys call; empty for everybody.</param>
/// <param name="ForGood">Whether new keys are void too.</param>
public sealed record RevokedService(string[] Nodes, string Service, string To, bool ForGood)
{
    /// <exception cref="Failure">A name is not valid.</exception>
    public RevokedService Check() =>
        NameRules.Holds(Service) && (To.Length == 0 || NameRules.Holds(To))
            ? this
            : throw new Failure(
                ExitCode.Usage,
                $"--service is a version ('galumph2_3') or a client's name, --to an api or a version; each needs {NameRules.InWords}."
            );
}
