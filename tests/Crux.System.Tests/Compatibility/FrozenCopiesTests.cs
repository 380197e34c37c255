using Crux.System.Tests.Guests;

namespace Crux.System.Tests.Compatibility;

/// <summary>Today's programs open both copies of a volume, as <c>tests/guests/freeze</c> has frozen them.</summary>
[Trait("Length", "Long")]
public sealed class FrozenCopiesTests
{
    [Fact]
    public Task Both_copies_of_release_0_4_0_have_the_data() =>
        GuestStory.RunAsync(async site =>
        {
            var home = Path.Combine(site.Folder, "home");
            await site.DoAsync("client", "tar", "-xf", $"{FrozenNode.Folder}/0.4.0/copies.tar.xz", "-C", home);
            foreach (var node in GuestSite.Nodes)
                await site.RunAsync(
                    node,
                    $"tar --extract --numeric-owner --file {home}/node{node}.tar --directory /var/lib"
                );
            await site.StartFlockAsync();

            await UntilAsync(1, """[ "$(crux volume ls --json | grep -o '"current"' | wc -l)" = 2 ]""");
            await ReadNoteAsync(1);
            var primary = int.Parse(
                await UntilAsync(1, @"crux ps keep1 | grep -oP 'node\K\d(?= +serving)'"),
                provider: null
            );
            await site.DoAsync("off", $"{primary}");
            await ReadNoteAsync((primary % 3) + 1);

            async Task ReadNoteAsync(int node) =>
                Assert.Equal(
                    "a row on two copies\n",
                    await UntilAsync(
                        node,
                        $"crux exec keep1 --operator-key {home}/lab.operator -- sh -c 'cat $DATA/note'"
                    )
                );

            Task<string> UntilAsync(int node, string command) =>
                site.RunAsync(node, $"until {command} 2>/dev/null; do sleep 1; done");
        });
}
