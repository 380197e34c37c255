using Crux.Protos;

namespace Crux.Operations.Flock;

/// <summary><c>crux services --json</c>.</summary>
[AnswerOf("services")]
public sealed record ServicesJson(IReadOnlyList<ServiceJson> Services, string Steward, string Note, ulong Revision)
{
    public static ServicesJson Of(ListServicesReply reply) =>
        new(
            [.. reply.Entries.Select(ServiceJson.Of)],
            Words.Of(reply.Steward),
            Words.About(reply.Steward, reply.Note),
            reply.Revision
        );
}
