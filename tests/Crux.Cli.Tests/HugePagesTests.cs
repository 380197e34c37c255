namespace Crux.Cli.Tests;

public sealed class HugePagesTests
{
    private static readonly string[] Maps =
    [
        "1000-3000 ---p 00000000 00:00 0 ",
        "10000-18000 ---p 00000000 00:00 0 ",
        "20000-23000 ---p 00000000 00:00 0 ",
        "100000-200000 rw-p 00000000 00:00 0 ",
        "300000-400000 ---p 00000000 08:01 77                       /usr/lib/a library.so",
        "ffffffffff600000-ffffffffff601000 --xp 00000000 00:00 0                  [vsyscall]",
    ];

    [Fact]
    public void The_heaps_reserve_is_the_largest_range_that_is_closed_and_no_files() => Assert.Equal(0x10000, HugePages.FindReserve(Maps, 0x1000));

    [Fact]
    public void What_is_too_small_to_be_it_is_left_alone() => Assert.Null(HugePages.FindReserve(Maps, 0x9000));
}
