using Crux.Contracts.Instances;
using Crux.Khan.Model;

namespace Crux.Intent.Lists;

/// <summary>Maps the <c>restart</c> and <c>retry</c> lines.</summary>
/// <remarks>
/// A Compose service's default depends on the other services of its file. A change to those must not replace it or run it again,
/// so all defaults have one digest.
/// </remarks>
internal static class RestartMapper
{
    /// <summary>Sets what the digest covers.</summary>
    public static void AddVersioned(InstanceSpec spec, ProgramSettings program)
    {
        if (!program.IsRestartDefault)
        {
            AddTo(spec, program);
        }
        else if (!program.IsJob)
        {
            // Release 0.4 wrote this default, so its instances keep their digest.
            spec.Restart = RestartPolicy.OnFailure;
            spec.StartAttempts = 1;
        }
    }

    /// <summary>Sets what a new instance gets.</summary>
    public static void AddForInstance(InstanceSpec spec, ProgramSettings program)
    {
        AddTo(spec, program);
        spec.CountsAllAttempts = program.CountsAllAttempts;
    }

    private static void AddTo(InstanceSpec spec, ProgramSettings program)
    {
        spec.Restart = Enum.Parse<RestartPolicy>(program.Restart.ToString());
        spec.StartAttempts = program.StartAttempts;
        spec.Retries = program.Retries;
    }
}
