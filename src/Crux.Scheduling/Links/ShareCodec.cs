using Google.Protobuf;

namespace Crux.Scheduling.Links;

/// <summary>
/// One end of a stream of shares. After the first, a share carries only the assignments that differ from the one before.
/// A share that is too large for one message travels in parts.
/// </summary>
public sealed class ShareCodec
{
    private const int PartBytes = 1 << 20;

    /// <summary>More than a full node's share can have: 1,000 instances, each with the largest values of an envoy.</summary>
    private const int MaxShareBytes = 80 << 20;

    private readonly List<byte> _parts = [];
    private Share? _last;

    public IEnumerable<ProctorMessage> Encode(Share share)
    {
        var message = _last is null ? share : Shorten(share, _last);
        _last = share;
        if (message.CalculateSize() <= PartBytes)
            return [new ProctorMessage { Share = message }];
        var parts = message.ToByteArray().Chunk(PartBytes).ToList();
        return parts.Select(part => new ProctorMessage
        {
            Part = new() { Data = ByteString.CopyFrom(part), Last = part == parts[^1] },
        });
    }

    /// <summary>The whole share; null if the message completes none.</summary>
    /// <exception cref="InvalidDataException">The stream is broken, and must be opened again.</exception>
    public Share? Decode(ProctorMessage message)
    {
        if ((message.Part is { } part ? Join(part) : message.Share) is not { } share)
            return null;
        if (share.Delta is not { } delta)
            return _last = share;
        if (_last is null)
            throw new InvalidDataException("A stream began with a delta.");

        var removed = delta.RemovedIds.ToHashSet();
        var assignments = _last
            .Assignments.Where(assignment => !removed.Contains(assignment.Id))
            .Concat(share.Assignments);
        var duties = share.Duties ?? new Duties();
        return _last = Assemble(
            share,
            assignments,
            delta.SameVersions ? Combine(duties, _last.Duties ?? new Duties()) : duties
        );
    }

    private static Share Shorten(Share share, Share last)
    {
        var known = last.Assignments.Select(assignment => assignment.Id).ToHashSet();
        var added = share.Assignments.Where(assignment => !known.Remove(assignment.Id)).ToList();
        var (duties, before) = (share.Duties, last.Duties);
        var isSame =
            duties.Keep.Equals(before.Keep)
            && duties.FilesDigests.Equals(before.FilesDigests)
            && duties.EnvoyValues.Equals(before.EnvoyValues)
            && duties.Shadowing.Equals(before.Shadowing)
            && duties.Listed.Equals(before.Listed);
        var message = Assemble(share, added, isSame ? Combine(duties, new Duties()) : duties);
        message.Delta = new ShareDelta { RemovedIds = { known.Order(StringComparer.Ordinal) }, SameVersions = isSame };
        return message;
    }

    private static Duties Combine(Duties current, Duties versions) =>
        new()
        {
            Ingress = current.Ingress,
            Traffic = { current.Traffic },
            Watch = { current.Watch },
            Fetch = { current.Fetch },
            Prepare = { current.Prepare },
            Unpack = { current.Unpack },
            Survey = { current.Survey },
            Discard = { current.Discard },
            Moves = { current.Moves },
            Replicas = { current.Replicas },
            CpuTargets = { current.CpuTargets },
            Keep = { versions.Keep },
            FilesDigests = { versions.FilesDigests },
            EnvoyValues = { versions.EnvoyValues },
            Shadowing = { versions.Shadowing },
            Listed = { versions.Listed },
        };

    private static Share Assemble(Share rest, IEnumerable<Assignment> assignments, Duties duties) =>
        new()
        {
            Assignments = { assignments },
            Duties = duties,
            Epoch = rest.Epoch,
            Generation = rest.Generation,
            StoreId = rest.StoreId,
            Lists = { rest.Lists },
            Supplements = { rest.Supplements },
            Networks = { rest.Networks },
            Hordes = { rest.Hordes },
        };

    private Share? Join(SharePart part)
    {
        if (_parts.Count + part.Data.Length > MaxShareBytes)
            throw new InvalidDataException($"A share is larger than {MaxShareBytes >> 20} MiB.");
        _parts.AddRange(part.Data.Span);
        if (!part.Last)
            return null;
        var bytes = _parts.ToArray();
        _parts.Clear();
        _parts.TrimExcess();
        return Share.Parser.ParseFrom(bytes);
    }
}
