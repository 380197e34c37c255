namespace Crux.Pastiche.Cache;

/// <summary>Verifies every copy once in each period, slowly. A damaged copy is deleted, and the leader then has it replaced.</summary>
internal sealed class Scrubber(FileStore store, Verifier verifier, TimeSpan period, TimeProvider time)
{
    private const long BytesPerSecond = 16 << 20;

    private DateTimeOffset? _finishedAt;

    public async Task RunIfDueAsync()
    {
        var rate = new RateLimit(BytesPerSecond, time);
        foreach (var file in store.ListUnreadable())
            await verifier.ReadAsync(file, rate);
        var stamp = store.Layout.ScrubStamp;
        if (_finishedAt is null && !File.Exists(stamp))
            Finish();
        _finishedAt ??= File.GetLastWriteTimeUtc(stamp);
        if ((time.GetUtcNow() - _finishedAt.Value).Duration() < period)
            return;
        // In random order, so that a node that restarts often still reaches every file.
        foreach (var file in store.All().Shuffle())
            await verifier.ReadAsync(file, rate);
        Finish();
    }

    private void Finish()
    {
        _finishedAt = time.GetUtcNow();
        File.WriteAllBytes(store.Layout.ScrubStamp, []);
        File.SetLastWriteTimeUtc(store.Layout.ScrubStamp, _finishedAt.Value.UtcDateTime);
    }
}
