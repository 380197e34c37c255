using Crux.System.Tests.Lab;

namespace Crux.System.Tests.Running;

[Trait("Length", "Long")]
public sealed class LargeFolderTests
{
    private const string Project = $$$"""
        name: shop
        services:
          web:
            image: {{{LabRegistry.Address}}}/shop:1
            deploy: {update_config: {monitor: 0s}, placement: {constraints: [node.hostname == node2]}}
            volumes:
              - ./site:/site:ro
              - /site/cache
              - ./extra.conf:/site/more/extra.conf:ro
              - ./map.bin:/map.bin:ro
              - ./missing:/missing:ro
        """;

    private const string Prepare =
        "mkdir -p site/conf && head -c 3000000 /dev/urandom >site/big.bin && head -c 1000 /dev/zero >map.bin"
        + " && echo postgres://app:pear@db >site/conf/db.txt && echo extra >extra.conf";

    private const string Inside = "crux exec shop-web -- busybox";

    [Fact]
    public async Task A_large_folder_reaches_another_node_without_a_consent_and_without_its_secret()
    {
        Assert.SkipUnless(OperatorShell.IsMachinesRoot, "Containers need the machine's root.");
        await using var flock = await RunningFlock.CreateAsync(2);
        var lab = flock.Flock.Lab.Directory;
        var shell = new OperatorShell(flock, flock.Nodes[0], lab.FullName);
        flock.Nodes[0].Start();
        flock.Nodes[1].Start();
        LabRegistry.Start(flock, shell);
        DebianImages.Application(lab.In("shop-1"), "www/index.html = 1");
        await LabRegistry.PushAsync(shell, "shop-1", "shop:1");
        flock.Write("compose.yaml", Project);
        await shell.RunAsync(Prepare);
        await shell.UntilAsync("crux flock seal --expect 2");
        await shell.UntilAsync("crux plan compose.yaml");

        await shell.RunAsync("crux apply compose.yaml --wait");
        await AssertSameAsync();
        Assert.Equal(
            "postgres://app:pear@db\nextra\n",
            await shell.RunAsync($"{Inside} cat /site/conf/db.txt /site/more/extra.conf")
        );
        Assert.Equal("0:644\n", await shell.RunAsync($"{Inside} stat -c %u:%a /site/big.bin"));
        await shell.RunAsync($"{Inside} touch /site/cache/new && {Inside} ls /missing && ! {Inside} touch /site/new");
        Assert.Contains("is unchanged", await shell.RunAsync("crux apply compose.yaml"));

        var archive = await shell.RunAsync(
            "echo 1 >>site/big.bin; crux plan compose.yaml 2>/dev/null | grep -oP -- '- *# the folder /site is \\Ksha256:\\w+'"
        );
        await shell.RunAsync(
            $"crux files get {archive.Trim()} --out site.tar && tar tf site.tar conf/db.txt && ! grep -a pear@db site.tar"
        );
        await shell.RunAsync("crux apply compose.yaml --wait");
        await AssertSameAsync();

        async Task AssertSameAsync() =>
            Assert.Equal(
                await shell.RunAsync("cat site/big.bin map.bin | md5sum"),
                await shell.RunAsync($"{Inside} cat /site/big.bin /map.bin | md5sum")
            );
    }
}
