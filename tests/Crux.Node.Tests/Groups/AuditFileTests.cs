using System.Diagnostics;
using System.Security.Cryptography;
using Crux.Machines.Flock.Authority;
using Crux.Machines.Flock.Keys;
using Crux.Node.Groups;
using Crux.Plumbing;
using Crux.Services.Trust;

namespace Crux.Node.Tests.Groups;

public sealed class AuditFileTests : IDisposable
{
    private readonly TemporaryDirectory _directory = new();
    private readonly P256NodeSigner _operator = new(ECDsa.Create(ECCurve.NamedCurves.nistP256));

    private string FilePath => Path.Combine(_directory["state"], "flock", "hall", "mill", "audit");

    [Fact]
    public void What_was_ordered_is_there_again_and_each_order_once()
    {
        var trail = Open();
        trail.Note(Order(1));
        trail.Note(Order(2));
        trail.Note(Order(1));

        var again = Open();
        again.Note(Order(2));

        Assert.Equal([1UL, 2UL], again.Taken.Select(taken => taken.Order.Sequence));
        Assert.Null(again.Problem);
        Assert.Equal(DurableFile.OwnerOnly, File.GetUnixFileMode(FilePath));
    }

    [Fact]
    public void An_order_that_the_disk_fails_to_keep_is_not_said_to_be_kept()
    {
        Open().Note(Order(1));
        var file = AuditFile.Open(_directory["state"], new BlocId("hall"), "mill");
        Assert.IsType<IOException>(FailingDisk.Run(() => file.Append(new TakenOrder(2, Order(2)))));
        Assert.Equal([1UL], Open().Taken.Select(taken => taken.Order.Sequence));
    }

    [Fact]
    public void A_record_that_ends_in_the_middle_of_an_order_loses_that_one_and_says_so()
    {
        var trail = Open();
        for (var sequence = 1UL; sequence <= 3; sequence++)
            trail.Note(Order(sequence));
        var whole = File.ReadAllBytes(FilePath);
        for (var cut = (2 * whole.Length / 3) + 1; cut < whole.Length; cut += 17)
        {
            File.WriteAllBytes(FilePath, whole[..cut]);
            var again = Open();
            Assert.Equal(2, again.Taken.Count);
            Assert.Contains("could not be read", again.Problem, StringComparison.Ordinal);
            // What comes next is written where the good part ends.
            again.Note(Order(4));
            Assert.Equal([1UL, 2UL, 4UL], Open().Taken.Select(taken => taken.Order.Sequence));
        }
    }

    [Fact]
    public void A_changed_bit_is_found_and_ends_nothing()
    {
        var trail = Open();
        trail.Note(Order(1));
        trail.Note(Order(2));
        var bytes = File.ReadAllBytes(FilePath);
        bytes[bytes.Length - 30] ^= 4;
        File.WriteAllBytes(FilePath, bytes);

        var again = Open();

        Assert.Equal([1UL], again.Taken.Select(taken => taken.Order.Sequence));
        Assert.Contains("audit.damaged", again.Problem, StringComparison.Ordinal);
        Assert.True(File.Exists($"{FilePath}.damaged"));
    }

    [Fact]
    public void A_disk_that_was_full_for_a_while_costs_no_order_and_no_start()
    {
        var state = _directory["state"];
        Directory.CreateDirectory(state);
        // A page, which an order's entry crosses: the kernel writes the first part, and refuses the second.
        Run("mount", "-t", "tmpfs", "-o", $"size={Environment.SystemPageSize}", "crux-full", state);
        try
        {
            var trail = Open();
            var sequence = 0UL;
            while (trail.Problem is null && sequence < 1000)
                trail.Note(Order(++sequence));
            Assert.Contains("not in the record", trail.Problem, StringComparison.Ordinal);
            var cut = Open();
            Assert.Null(cut.Problem);
            Assert.Equal(sequence - 1, (ulong)cut.Taken.Count);

            // Killed in the middle of one more, and started while the disk is still full.
            File.AppendAllBytes(FilePath, new byte[7]);
            trail = Open();
            Assert.Contains("7 bytes", trail.Problem, StringComparison.Ordinal);
            trail.Note(Order(sequence));
            Assert.Contains("not in the record", trail.Problem, StringComparison.Ordinal);

            Run("mount", "-o", "remount,size=1m", state);
            trail.Note(Order(++sequence));

            Assert.Contains("7 bytes", trail.Problem, StringComparison.Ordinal);
            var again = Open();
            Assert.Null(again.Problem);
            Assert.Equal(Enumerable.Range(1, (int)sequence).Select(number => (ulong)number), again.Taken.Select(taken => taken.Order.Sequence));
        }
        finally
        {
            Run("umount", state);
        }
    }

    public void Dispose()
    {
        _operator.Dispose();
        _directory.Dispose();
    }

    private static void Run(string program, params string[] words)
    {
        using var process = Process.Start(program, words);
        process.WaitForExit();
        Assert.True(process.ExitCode == 0, $"'{program} {string.Join(' ', words)}' ended with {process.ExitCode}: it takes root, or ./test, which makes a namespace of its own.");
    }

    private AuditTrail Open()
    {
        Directory.CreateDirectory(Path.GetDirectoryName(FilePath)!);
        var file = AuditFile.Open(_directory["state"], new BlocId("hall"), "mill");
        return new AuditTrail(file.Kept, file.Append, file.Problem, TimeProvider.System);
    }

    private OperatorOrder Order(ulong sequence) =>
        OperatorOrder.Sign(OrderKind.Revoke, new FlockAuthority("hall", "mill", 7, 0, _operator.PublicKey), sequence, sequence, OrderNodes.Write([new NodeId(1, sequence)]), _operator);
}
