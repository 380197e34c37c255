using Crux.Scheduling;
using Crux.Scheduling.Links;
using Google.Protobuf;

namespace Crux.Placement.Tests.Simulation;

/// <summary>Both ends of a dean's stream. What it carries goes through the real codecs and through bytes.</summary>
internal sealed class SimulatedStream
{
    /// <summary>What a node's channel accepts.</summary>
    private const int MaxMessageBytes = 8 << 20;

    private readonly ReportCodec _deanReports = new(),
        _proctorReports = new();
    private readonly ShareCodec _proctorShares = new(),
        _deanShares = new();

    /// <summary>As proctor has decoded it.</summary>
    public DeanReport? LastReport { get; private set; }

    /// <summary>As the dean has decoded it.</summary>
    public Share? LastShare { get; private set; }

    /// <summary>Returns the number of bytes.</summary>
    public int Carry(DeanReport report)
    {
        var bytes = _deanReports.Encode(report).ToByteArray();
        var decoded = _proctorReports.Decode(DeanReport.Parser.ParseFrom(bytes))!;
        Assert.True(decoded.HasSameRestAs(report));
        var sent = report.Instances.DistinctBy(it => it.Status.Id).ToHashSet();
        Assert.Equal(sent, decoded.Instances.DistinctBy(it => it.Status.Id).ToHashSet());
        LastReport = new DeanReport(report);
        return bytes.Length;
    }

    /// <summary>Returns the number of bytes.</summary>
    public int Carry(Share share)
    {
        var messages = _proctorShares.Encode(share).Select(message => message.ToByteArray()).ToList();
        Assert.All(messages, bytes => Assert.InRange(bytes.Length, 0, MaxMessageBytes));
        LastShare = messages.ConvertAll(bytes => _deanShares.Decode(ProctorMessage.Parser.ParseFrom(bytes)))[^1];
        Assert.Equal(share.Duties, LastShare!.Duties);
        Assert.Equal(share.Assignments.ToHashSet(), LastShare.Assignments.ToHashSet());
        return messages.Sum(bytes => bytes.Length);
    }
}
