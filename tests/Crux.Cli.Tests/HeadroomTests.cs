using System.Runtime.InteropServices;

namespace Crux.Cli.Tests;

public sealed class HeadroomTests
{
    private const long Page = HugePages.PageBytes;

    private readonly byte[] _heap = GC.AllocateArray<byte>((int)(Headroom.LeadBytes + (5 * Page)), pinned: true);

    [Fact]
    public void Pages_are_touched_as_far_ahead_as_the_lead_and_never_beyond_the_end()
    {
        var headroom = OfHeap();
        Assert.Equal((Headroom.LeadBytes - Headroom.DistanceBytes) / Page, PagesFor(headroom, 0));
        Assert.Equal(0, PagesFor(headroom, 0));
        Assert.Equal(3, PagesFor(headroom, 3 * Page));
        Assert.Equal(2, PagesFor(headroom, 9 * Page));
        Assert.Equal(0, PagesFor(OfHeap(), _heap.Length - Headroom.DistanceBytes));
    }

    [Fact]
    public void What_stands_in_a_page_stays()
    {
        Array.Fill(_heap, (byte)0xA5);
        Assert.NotEqual(0, PagesFor(OfHeap(), 0));
        Assert.False(_heap.AsSpan().ContainsAnyExcept((byte)0xA5));
    }

    [Fact]
    public void Nothing_is_touched_once_the_heap_was_collected()
    {
        var headroom = OfHeap();
        GC.Collect(0);
        Assert.False(headroom.TryGrow());
    }

    private Headroom OfHeap() => new(Marshal.UnsafeAddrOfPinnedArrayElement(_heap, 0), _heap.Length);

    private long PagesFor(Headroom headroom, long usedBytes)
    {
        var pages = 0;
        while (headroom.TryGrow(usedBytes))
            pages++;
        GC.KeepAlive(_heap);
        return pages;
    }
}
