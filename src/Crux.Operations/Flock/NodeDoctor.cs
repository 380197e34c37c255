using Crux.Protos;

namespace Crux.Operations.Flock;

/// <summary>Finds out why a node is alone, or missing.</summary>
public static class NodeDoctor
{
    /// <summary>It connects by itself, and examines this machine if no node answers here.</summary>
    public static async Task<Outcome<DoctorJson>> ExamineAsync(
        Session session,
        DoctorRequest request,
        CancellationToken cancellationToken
    )
    {
        if (request is { Production: true, Address.Length: > 0 })
            throw new Failure(ExitCode.Usage, "--production checks the whole flock. Leave the address out.");
        if (request.Production)
            return await ProductionDoctor.ExamineAsync(session, cancellationToken);
        try
        {
            await session.ConnectAsync(cancellationToken);
        }
        catch (Failure away)
            when (session.Options.Host is null && away.ExitCode == ExitCode.Unreachable && !away.IsForbidden)
        {
            return new(
                Describe(new ExamineReply { Findings = { LocalDoctor.Look(away.Message) } }),
                ExitCode.Unreachable
            );
        }

        var node = session.Node;
        var reply = await node.Operator.ExamineAsync(
            new ExamineRequest { Address = request.Address },
            node.Within(cancellationToken)
        );
        return new(Describe(reply), reply.Findings.Any(finding => finding.Trouble) ? ExitCode.No : ExitCode.Ok);
    }

    private static DoctorJson Describe(ExamineReply reply) =>
        new DoctorJson(
            [
                .. reply.Findings.Select(finding => new FindingJson(
                    finding.Code,
                    finding.Trouble,
                    finding.What,
                    finding.Remedy
                )),
            ],
            reply.Udp,
            reply.Tcp
        );
}
