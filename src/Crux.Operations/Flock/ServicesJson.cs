using Crux.Protos;

namespace Crux.Cli.Json;

/// <summary><c>crux services --json</c>.</summary>
[AnswerOf("services")]
internal sealed record ServicesJson(IReadOnlyList<ServiceJson> Services, string Steward, string Note, ulong Revision)
{
    public static ServicesJson Of(ListServicesReply reply) =>
        new([.. reply.Entries.Select(ServiceJson.Of)], Words.Of(reply.Steward), Words.About(reply.Steward, reply.Note), reply.Revision);
}
