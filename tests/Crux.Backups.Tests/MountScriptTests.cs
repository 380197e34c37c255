using Crux.Backups.Volumes;

namespace Crux.Backups.Tests;

public sealed class MountScriptTests : IDisposable
{
    private const string Fill = """
        mkdir -p node/data/both/old copy/data/both/new; odd=$(printf 'caf\351\n.')
        for side in node copy; do (cd $side/data; echo $side | tee same .hidden both/rows "$side-$odd" >/dev/null; ln -s "$odd" $side-link); done
        chmod 2755 node/data; chmod 700 copy/data
        """;

    private const string Describe = """
        cd data; find . -printf '%p %y %m %U %T@ %l\n' | LC_ALL=C sort; cat same .hidden both/rows
        """;

    // The machine dies before the command with this number.
    private const string Crashing = """
        for program in rm mv rmdir chown chmod touch sync; do
          printf '#!/bin/sh\necho >>%s/calls\n[ $(wc -l <%s/calls) -lt $CRASH ] || exit 255\n' "$ROOT" "$ROOT" >$ROOT/bin/$program
          echo "exec $(command -v $program) \"\$@\"" >>$ROOT/bin/$program
          /bin/chmod +x $ROOT/bin/$program
        done
        PATH=$ROOT/bin:$PATH
        """;

    private readonly ScriptFolder _folder = new();

    [Fact]
    public async Task An_exchange_that_is_cut_short_at_any_step_and_repeated_leaves_exactly_the_new_data()
    {
        var crashes = 0;
        for (var hasEnded = false; !hasEnded; crashes++)
        {
            await _folder.RunAsync("", $"rm -rf node copy bin calls; mkdir bin\n{Fill}");
            await _folder.RunAsync("node", WithCopy(MountScripts.Prepare));

            var crashing =
                $"export CRASH={crashes + 1} ROOT={_folder.Root}\n{Crashing}\n{WithCopy(MountScripts.Exchange)}";
            hasEnded = (await _folder.TryRunAsync("node", crashing)).ExitCode == 0;
            await _folder.RunAsync("node", WithCopy(MountScripts.Exchange));

            Assert.Equal(await _folder.RunAsync("copy", Describe), await _folder.RunAsync("node", Describe));
        }
        Assert.True(crashes > 8, $"Only {crashes} steps were tried.");
    }

    [Fact]
    public async Task A_restore_that_ends_before_the_exchange_leaves_the_old_data()
    {
        const string Files = "find data -mindepth 1 -printf '%p %y %m %T@ %l\\n' | LC_ALL=C sort";
        await _folder.RunAsync("", Fill);
        var before = await _folder.RunAsync("node", Files);

        await _folder.RunAsync("node", WithCopy(MountScripts.Prepare));
        await _folder.RunAsync("node", WithCopy(MountScripts.Abort));

        Assert.Equal(before, await _folder.RunAsync("node", Files));
    }

    [Fact]
    public async Task A_copy_that_differs_is_refused_even_if_cp_exits_with_0()
    {
        await _folder.RunAsync("", Fill);

        var (code, _, messages) = await _folder.TryRunAsync(
            "node",
            $"cp() {{ command cp \"$@\"; : >same; }}\n{WithCopy(MountScripts.Prepare)}"
        );

        Assert.Equal((1, "the copy in data differs from the snapshot\n"), (code, messages));
    }

    public void Dispose() => _folder.Dispose();

    private string WithCopy(string script) => $"SOURCE={_folder.Root}/copy COPY=7\n{script}";
}
