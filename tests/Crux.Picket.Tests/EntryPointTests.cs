using Crux.Contracts.Instances;
using Crux.Launcher.Containers;
using Crux.Launcher.Launching;

namespace Crux.Picket.Tests;

public sealed class EntryPointTests
{
    [Theory]
    [InlineData("")]
    [InlineData("docker-entrypoint.sh")]
    [InlineData("/bin/sh|-c")]
    [InlineData("/bin/sh|/start.sh|-c|conf")]
    [InlineData("/bin/sh|-ec|wait-for db; exec \"$@\"|--")]
    public void A_one_off_command_follows_the_entry_point_in_place_of_the_images_command(string entrypoint) =>
        Assert.Equal([.. WordsOf(entrypoint), "psql"], Join(entrypoint));

    [Theory]
    [InlineData("/bin/sh|-c|postgres -D $PGDATA")]
    [InlineData("tini|--|bash|-e|-c|exec postgres")]
    public void An_entry_point_that_would_start_the_service_whatever_the_command_is_refused(string entrypoint) =>
        Assert.Throws<InstanceRefusedException>(() => Join(entrypoint));

    private static string[] WordsOf(string text) => text.Split('|', StringSplitOptions.RemoveEmptyEntries);

    private static string[] Join(string entrypoint) =>
        EntryPoint.ArgumentsOf(
            new Invocation([""], new Dictionary<string, string>()) { Appended = ["psql"] },
            WordsOf(entrypoint),
            ["postgres"]
        );
}
