using System.Text;
using Crux.Contracts.Instances;
using Crux.Launcher.Launching;
using Crux.Launcher.Protocol;
using Crux.Picket.Tests.Lab;
using static Crux.Picket.Tests.Lab.Specs;

namespace Crux.Picket.Tests;

/// <summary>What a program writes comes back in whole lines, and what is missing is marked.</summary>
public sealed class OutputTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("crux-picket").FullName;
    private readonly OutputLog _log;
    private readonly OutputLines _lines = new();
    private readonly LogCall _call = new() { Offset = -1, TailLines = int.MaxValue };
    private readonly List<string> _warnings = [];
    private FileStream _writer;

    public OutputTests()
    {
        _log = new(_folder, new(), new(Launcher.Disks.DiskRoom.Of));
        _writer = Start();
    }

    [Fact]
    public void A_line_that_is_written_in_parts_arrives_whole()
    {
        Write("one\r\n\ntw");
        Assert.Equal("one\r\n\n", Follow());
        Write("o\n");
        Assert.Equal("two\n", Follow());
    }

    [Fact]
    public void Only_a_line_beyond_the_limit_is_cut_and_never_inside_a_character()
    {
        var longest = new string('x', OutputLines.MaxLineBytes);
        Write($"{longest}\n{longest[1..]}€ and more\nnext\n");
        Assert.Equal($"{longest}\n{longest[1..]}{OutputMarks.Cut(12)}\nnext\n", Follow());
    }

    [Fact]
    public void The_last_words_of_a_process_are_not_joined_to_the_first_of_the_next()
    {
        Write("last");
        _writer.Dispose();
        _log.Close();
        Assert.Equal("last", Follow());
        Assert.Equal("", Follow());
        _writer = Start();
        Write("first\n");
        Assert.Equal("first\n", Follow());
        Assert.Equal("last\nfirst\n", _log.Last(100));
    }

    [Fact]
    public void A_follower_that_asks_for_no_earlier_line_gets_no_part_of_one()
    {
        Write("old");
        _call.TailLines = 0;
        Assert.Equal("", Follow());
        Write(" line\nnew\n");
        Assert.Equal("new\n", Follow());
    }

    [Fact]
    public void Another_reading_goes_on_with_the_line_that_was_unfinished()
    {
        Write("one\ntw");
        var next = _lines.Take(_log.Read(_call), isLast: false, isCaughtUp: true).Next;
        Write("o\n");
        var resumed = new OutputLines(next).Take(
            _log.Read(new() { Offset = next!.Value }),
            isLast: false,
            isCaughtUp: true
        );
        Assert.Equal("two\n", Encoding.UTF8.GetString(resumed.Data.Span));
    }

    [Fact]
    public void Rotation_is_marked_for_a_slow_reader_and_for_a_new_one()
    {
        Write("start");
        Follow();
        Write(string.Concat(Enumerable.Repeat(new string('x', 999) + "\n", 9_000)));
        Assert.StartsWith(
            $"start\n{OutputMarks.Skipped(OutputLog.SegmentBytes - 5)}xx",
            Follow(),
            StringComparison.Ordinal
        );
        Assert.Contains("before they were read", Assert.Single(_warnings), StringComparison.Ordinal);

        var first = new OutputLines().Take(
            _log.Read(new() { Offset = -1, TailLines = int.MaxValue }),
            isLast: false,
            isCaughtUp: false
        );
        Assert.StartsWith(
            OutputMarks.Removed + "xx",
            Encoding.UTF8.GetString(first.Data.Span),
            StringComparison.Ordinal
        );
    }

    [Fact]
    public void Output_that_the_disk_refuses_is_counted_and_costs_no_older_output()
    {
        var kept = string.Concat(Enumerable.Repeat(new string('x', 1023) + "\n", 2 * OutputLog.SegmentBytes / 1024));
        Write(kept);
        var obstacle = Directory.CreateDirectory(Path.Combine(_folder, "log.2"));
        Write("lost\n");
        Write("too\n");
        Assert.Equal(kept, Follow());
        Assert.Contains("9 bytes so far", Assert.Single(_warnings), StringComparison.Ordinal);

        obstacle.Delete();
        Write("again\n");
        Assert.Equal($"{OutputMarks.Dropped(9)}\nagain\n", Follow());
    }

    [Fact]
    public async Task A_long_line_of_a_real_instance_is_one_chunk()
    {
        await using var lab = await PicketLab.StartAsync();
        await lab.RunAsync(Once("a", "head -c 1048576 /dev/zero | tr '\\0' x; echo; printf end"), InstancePhase.Exited);
        var chunks = await lab
            .Picket.ReadLogAsync("a", 2, follow: false, PicketLab.Cancel)
            .ToListAsync(PicketLab.Cancel);
        Assert.Equal([(1 << 20) + 4], chunks.Select(chunk => chunk.Data.Length).Where(length => length > 0));
    }

    public void Dispose()
    {
        _writer.Dispose();
        _log.Close();
        Directory.Delete(_folder, recursive: true);
    }

    private FileStream Start()
    {
        _log.Open(owner: null);
        return new(_log.OpenWriter(), FileAccess.Write, bufferSize: 0);
    }

    private void Write(string text)
    {
        foreach (var part in Encoding.UTF8.GetBytes(text).Chunk(4096))
        {
            _writer.Write(part);
            _log.Pump();
        }
    }

    private string Follow()
    {
        var text = new StringBuilder();
        LogChunk chunk;
        do
        {
            chunk = _log.Read(_call);
            _call.Offset = chunk.Next;
            var lines = _lines.Take(chunk, isLast: false, isCaughtUp: false);
            text.Append(Encoding.UTF8.GetString(lines.Data.Span));
            if (lines.Warning.Length > 0)
                _warnings.Add(lines.Warning);
        } while (chunk.Next < chunk.End);
        return text.ToString();
    }
}
