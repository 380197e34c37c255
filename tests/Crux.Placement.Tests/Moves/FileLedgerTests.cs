using System.Text;
using Crux.Placement.Volumes;
using Crux.Scheduling;

namespace Crux.Placement.Tests.Moves;

public sealed class FileLedgerTests
{
    [Fact]
    public void A_file_is_unchanged_only_if_a_finished_pass_has_seen_the_same_inode_and_ctime_at_its_path()
    {
        var ledger = new FileLedger();
        Assert.Equal(
            "",
            Unchanged(ledger, "T 1 5.0 ./a", "T 2 5.0 ./b", "T 3 5.0 ./c", "U 4 5.0 ./d", "T 5 5.0 ./e ./f")
        );
        Assert.Equal(
            "",
            Unchanged(ledger, "T 1 5.0 ./a", "T 2 5.0 ./b", "T 3 5.0 ./c", "U 4 5.0 ./d", "T 5 5.0 ./e ./f")
        );
        ledger.EndPass();
        Assert.Equal(
            "./a,./e ./f",
            Unchanged(
                ledger,
                "T 1 5.0 ./a",
                "T 2 5.1 ./b",
                "T 9 5.0 ./c",
                "T 4 5.0 ./d",
                "T 5 5.0 ./e ./f",
                "T 2 5.0 ./g"
            )
        );
    }

    [Fact]
    public void A_plan_names_what_has_changed_has_several_names_or_was_not_copied_as_listed()
    {
        string[] shapes = ["d 1 0 755 1 ./v", "f 1 2 644 1 ./v/same", "f 2 2 644 1 ./v/linked", "f 1 2 644 1 ./v/cut"];
        var listed = shapes.Select(shape => $"T 1 5.0 {shape}").ToArray();
        var ledger = new FileLedger();
        Unchanged(ledger, [.. listed, "T 2 5.0 f 1 2 644 1 ./v/edited", "T 3 5.0 f 1 2 644 1 ./v/kind"]);
        Assert.Null(ledger.Plan);
        var held = new HashList();
        foreach (var shape in shapes[..3].Append("f 1 0 644 1 ./v/cut").Append("f 1 2 644 1 ./v/edited"))
            held.Add(Encoding.UTF8.GetBytes(shape));
        ledger.EndPass(held);

        Unchanged(ledger, [.. listed, "T 2 5.1 f 1 2 644 1 ./v/edited", "U 3 5.1 d 1 0 755 1 ./v/kind"]);
        var plan = ledger.Plan!;
        foreach (var name in new[] { "same", "edited", "kind", "deleted" })
            plan.AddHeld((byte)'f', Encoding.UTF8.GetBytes($"./v/{name}"));

        Assert.Equal("v/linked\0v/cut\0v/edited\0v/kind\0", Encoding.UTF8.GetString(plan.Changed.Span));
        Assert.Equal("./v/kind\0./v/deleted\0", Encoding.UTF8.GetString(plan.Surplus.Span));
        // That pass has failed, so what the copy holds is unknown.
        ledger.BeginPass();
        Assert.Null(ledger.Plan);
    }

    [Theory]
    [InlineData("./v", "keep/linked top/in/linked top/in/plain top/plain")]
    [InlineData("./v/top", "keep/linked top/in/linked top/in/plain top/plain")]
    [InlineData("./v ./v/top/in", "keep/linked top/in/linked top/in/plain top/plain")]
    [InlineData("./v/top ./v/top/in", "top/plain")]
    [InlineData("./v ./v/top", "")]
    public void What_was_copied_below_a_folder_that_may_have_been_renamed_is_compared_again(string changed, string kept)
    {
        var ledger = new FileLedger();
        Unchanged(ledger, Tree(changed: ""));
        ledger.EndPass();

        Assert.Equal(kept, UnchangedFiles(ledger, changed));
    }

    [Theory]
    [InlineData(true, "top/in/plain top/plain")]
    [InlineData(false, "")]
    public void A_rename_casts_no_doubt_on_a_file_that_the_last_pass_has_left_alone(bool keptToPlan, string kept)
    {
        var held = new HashList();
        foreach (var entry in Tree(changed: ""))
            held.Add(Encoding.UTF8.GetBytes(entry.Split(' ', 4)[3]));
        var ledger = new FileLedger();
        Unchanged(ledger, Tree(changed: ""));
        ledger.EndPass(held);
        Unchanged(ledger, Tree(changed: ""));
        ledger.EndPass(held, keptToPlan);

        Assert.Equal(kept, UnchangedFiles(ledger, "./v ./v/top"));
    }

    [Fact]
    public void Entries_are_the_same_however_their_bytes_are_cut()
    {
        for (var seed = 0; seed < 100; seed++)
        {
            var random = new Random(seed);
            var entries = Enumerable.Range(0, 30).Select(_ => random.GetString("a\n /", random.Next(40))).ToList();
            var found = new List<string>();
            var splitter = new EntrySplitter(entry => found.Add(Encoding.UTF8.GetString(entry)));
            foreach (
                var piece in Encoding
                    .UTF8.GetBytes(string.Concat(entries.Select(entry => entry + '\0')))
                    .Chunk(random.Next(1, 100))
            )
                splitter.Add(piece);
            Assert.Equal(entries, found);
        }
        Assert.Throws<CopyException>(() =>
            new EntrySplitter(_ => { }).Add(Encoding.UTF8.GetBytes(new string('a', 9_000)))
        );
    }

    [Theory]
    [InlineData("-lHogDtpAXrSe.iLsfxCIvu", true)]
    [InlineData("-lLre.iLsfxCIvu", false)]
    [InlineData("--remove-source-files", false)]
    [InlineData("--files-from=/etc/passwd", false)]
    [InlineData("--files-from=-", false)]
    [InlineData("../other", false)]
    public void The_old_node_allows_no_option_that_follows_a_link_names_a_path_or_changes_a_file(
        string option,
        bool isAllowed
    ) =>
        Assert.Equal(
            isAllowed,
            CopyCommands.Server(new MoveDuty(), new CopyRequest { Options = { option } }, isConfined: false) is not null
        );

    private static string[] Tree(string changed)
    {
        string Folder(int inode, string path) =>
            $"T {inode} {(changed.Split(' ').Contains(path) ? 6 : 5)}.0 d 1 0 755 1 {path}";
        return
        [
            Folder(1, "./v"),
            Folder(2, "./v/keep"),
            "T 3 5.0 f 2 2 644 1 ./v/keep/linked",
            Folder(4, "./v/top"),
            Folder(5, "./v/top/in"),
            "T 3 5.0 f 2 2 644 1 ./v/top/in/linked",
            "T 6 5.0 f 1 2 644 1 ./v/top/in/plain",
            "T 7 5.0 f 1 2 644 1 ./v/top/plain",
        ];
    }

    private static string UnchangedFiles(FileLedger ledger, string changed)
    {
        Unchanged(ledger, Tree(changed));
        string[] files = ["keep/linked", "top/in/linked", "top/in/plain", "top/plain"];
        return string.Join(' ', files.Where(file => ledger.IsUnchanged(Encoding.UTF8.GetBytes($"./v/{file}"))));
    }

    private static string Unchanged(FileLedger ledger, params string[] entries)
    {
        ledger.BeginPass();
        Array.ForEach(entries, entry => ledger.Add(Encoding.UTF8.GetBytes(entry)));
        return string.Join(
            ',',
            entries
                .Select(entry => entry.Split(' ', 4)[3])
                .Where(path => ledger.IsUnchanged(Encoding.UTF8.GetBytes(path)))
        );
    }
}
