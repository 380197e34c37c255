using Crux.Protos;

namespace Crux.Operations.Flock;

/// <summary><c>crux status --json</c>.</summary>
[AnswerOf("status")]
public sealed record StatusJson(
    NodeJson Node,
    string Version,
    double UptimeSeconds,
    ViewJson Members,
    LeaderJson? Leader,
    TokenJson Token,
    string Steward,
    ServiceCountJson Services,
    bool Booted,
    TrafficJson Traffic,
    string? SealedAs,
    IReadOnlyList<UnreadJson> Unread,
    KeyAgeJson Keys,
    bool Outside
)
{
    public static StatusJson Of(GetStatusReply status) =>
        new(
            NodeJson.Of(status.Node),
            status.Version,
            status.Uptime.ToTimeSpan().TotalSeconds,
            new ViewJson(status.MembersAlive, status.MembersUnreachable, status.Settled),
            LeaderJson.Of(status),
            TokenJson.Of(status.Token),
            Words.Of(status.Steward),
            new ServiceCountJson(status.LocalServices, status.KnownServices),
            status.Booted,
            new TrafficJson(
                status.Traffic.DatagramsSent,
                status.Traffic.BytesSent,
                status.Traffic.DatagramsReceived,
                status.Traffic.BytesReceived,
                status.Traffic.DatagramsRejected,
                status.Traffic.DatagramsDropped
            ),
            status.SealedAs.IsEmpty ? null : Words.Hex(status.SealedAs),
            [
                .. status.Unread.Select(source => new UnreadJson(
                    source.Address,
                    source.Count,
                    source.Why,
                    source.Ago.ToTimeSpan().TotalSeconds
                )),
            ],
            new KeyAgeJson(
                status.KeyGeneration,
                status.KeyEpoch,
                status.KeyAge?.ToTimeSpan().TotalSeconds ?? 0,
                status.KeyNext
            ),
            status.Outside
        );
}
