using Crux.Khan.Model;

namespace Crux.Khan.Tests;

/// <summary>The settings that limit what a program may do.</summary>
public sealed class RestrictionTests
{
    private const string List = """
        run web1 {
          image "registry.example/shop:2"
          read-only
          drop-capabilities all except CHOWN, SETUID
          processes 100
          tmpfs "/run" 1MiB mode 0750 owner "70:71" noexec
          tmpfs "/hidden" read-only
          volume data at "/data" read-only from image
          folder "/etc/app"
          file "/etc/app/db.conf" = "a" mode 0440 owner "0:71"
          file "/run/secrets/key" = "b"
          file-links off
          restart on-failure attempts 1
        }

        """;

    [Fact]
    public void All_settings_are_read()
    {
        var list = KhanList.Read(List);
        var program = list.Services[0].Program;

        Assert.Empty(list.Errors);
        Assert.True(program is { MaxProcesses: 100, Restart: RestartRule.OnFailure, StartAttempts: 1 });
        Assert.True(
            program.Container
                is { IsReadOnly: true, HasFileLinks: false, ReadOnlyVolumes: ["data"], FileFolders: ["/etc/app"] }
        );
        Assert.Equal(["CHOWN", "SETUID"], CapabilityNames.Default.Except(program.Container.DroppedCapabilities));
        Assert.Equal(
            new("/run", 1 << 20)
            {
                Mode = 0b111_101_000,
                Owner = new(70, 71),
                IsNoExec = true,
            },
            program.Container.Tmpfs[0]
        );
        Assert.Equal(new("/hidden", 0) { IsReadOnly = true }, program.Container.Tmpfs[1]);
        Assert.Equal(new FileOwner(0, 71), program.Files[0].Owner);
        Assert.Equal(List, KhanFormatter.Format(List));
    }

    [Theory]
    [InlineData("all except CHOWN", "all except NET_ADMIN", "that it could keep")]
    [InlineData("all except CHOWN", "CHOWM", "the name of a capability")]
    [InlineData("processes 100", "processes 9000", "a number of processes")]
    [InlineData("0750", "0790", "is not a mode")]
    [InlineData("70:71", "70", "is not an owner")]
    [InlineData("0:71", "0:65536", "is not an owner")]
    [InlineData("noexec", "noexec noexec", "already has")]
    [InlineData("noexec", "exec", "'noexec'")]
    [InlineData("folder \"/etc/app\"", "folder \"/data\"", "A volume or a folder is at")]
    [InlineData("folder \"/etc/app\"", "folder \"/etc/app/db.conf\"", "would hide the file")]
    [InlineData("file-links off", "file-links on", "would hide the file /run/secrets/key")]
    [InlineData("processes 100", "on change signal HUP", "would not see")]
    [InlineData("attempts 1", "attempts 0", "a number of attempts")]
    [InlineData("attempts 1", "attempts 1 in total", "'all'")]
    [InlineData("attempts 1", "by chance", "'default'")]
    [InlineData("processes 100", "stop-first\nstart-first", "both 'stop-first' and 'start-first'")]
    [InlineData("on-failure attempts", "always attempts", "the end of the line")]
    public void A_mistake_is_named(string right, string wrong, string message) =>
        Assert.Contains(KhanList.Read(List.Replace(right, wrong, StringComparison.Ordinal)).Errors, error =>
            $"{error.Message} {error.Suggestion}".Contains(message, StringComparison.Ordinal)
        );

    [Fact]
    public void Any_shuffle_of_their_words_is_read_or_refused()
    {
        var random = new Random(115);
        var words = List.Split(' ');
        for (var round = 0; round < 3_000; round++)
        {
            var changed = words.ToArray();
            changed[random.Next(changed.Length)] = words[random.Next(words.Length)];
            var list = KhanList.Read(string.Join(' ', changed));
            Assert.True(list.Errors.Count > 0 || list.Services.Count == 1, string.Join(' ', changed));
        }
    }
}
