using Crux.System.Tests.Lab;

namespace Crux.System.Tests.Running;

[Trait("Length", "Long")]
public sealed class ImageTests
{
    private const string Registry = "127.0.0.1:5000";
    private const string Run =
        """{"User":"app","Cmd":["sh","-c","trap exit TERM; httpd -f -h /www -p $CRUX_PORT_HTTP & wait"]}""";

    [Fact]
    public async Task Images_come_from_a_registry_a_layout_or_an_archive_and_need_no_registry_to_restart()
    {
        Assert.SkipUnless(OperatorShell.IsMachinesRoot, "Containers need the machine's root.");
        await using var flock = await RunningFlock.CreateAsync(2);
        var lab = flock.Flock.Lab.Directory;
        var shell = new OperatorShell(flock, flock.Asked, lab.FullName);
        var (one, _, foreign) = (Image("one"), Image("two"), Image("foreign", "s390x"));
        _ = new TestImage(
            lab.In("three"),
            Run,
            [
                ["www/index.html = one", "zstd"],
            ]
        );
        flock.Write(
            "registry.yml",
            $"version: 0.1\nstorage: {{filesystem: {{rootdirectory: {lab.In("registry")}}}}}\nhttp: {{addr: '{Registry}'}}\n"
        );
        var registry = shell.Start("exec docker-registry serve registry.yml");
        await flock.StartAndSealAsync();
        await flock.UntilAsync(["lists"], _ => true);
        await shell.UntilAsync($"skopeo copy -q --dest-tls-verify=false oci:one docker://{Registry}/web:1");
        await shell.RunAsync(
            $"skopeo copy -q --dest-tls-verify=false --dest-compress-format zstd:chunked oci:three docker://{Registry}/zstd:1"
        );

        Assert.Contains(
            "no image with this name and tag",
            await shell.RunAsync($"crux plan {List($"{Registry}/web:2")}", expected: 1)
        );
        Assert.Contains(
            "no image with this name and digest",
            await shell.RunAsync($"crux plan {List($"{Registry}/web@{foreign.Digest}")}", expected: 1)
        );
        Assert.Contains(
            "the image is built for s390x",
            await shell.RunAsync($"crux plan {List("./foreign")}", expected: 1)
        );
        Assert.Contains(
            "A layer has the digest",
            await shell.RunAsync(
                $"cp {one.Files[2]} {foreign.Files[2]}; crux publish foreign --as site1_9",
                expected: 5
            )
        );

        // The other node can't reach this node's loopback.
        var list = List(
            $"{Registry}/web:1@{one.Digest}",
            "run site1 {\n port http\n check tcp on http\n}\nrun galumph2 where name == \"node2\""
        );
        Assert.Contains(
            "tar+zstd",
            await shell.RunAsync($"skopeo inspect --raw --tls-verify=false docker://{Registry}/zstd:1")
        );
        await shell.RunAsync(
            $"crux publish docker://{Registry}/zstd:1 --as site1_1; crux publish {Programs.Galumph("2_3")} --as galumph2_3; crux apply {list} --wait"
        );
        registry.Signal(LabSignal.Kill);
        Assert.Contains("is unchanged", await shell.RunAsync($"crux apply {list}; crux restart web1 --wait"));
        Assert.Equal("one\n", await shell.RunAsync("crux exec web1.1 -- busybox wget -qO- http://127.0.0.1:9000"));
        await shell.RunAsync(
            "skopeo copy -q oci:two docker-archive:two.tar; crux publish two.tar --as site1_2; crux update site1 --wait"
        );
        Assert.Equal("two\n", await shell.RunAsync("crux exec web1.0 -- busybox wget -qO- http://127.0.0.1:9000"));

        // A service with the Crux library ends the TLS itself.
        shell.Start("exec crux connect galumph2 --listen 127.0.0.1:9001");
        await shell.UntilAsync(
            "head -c 5 /dev/zero | curl -sSi --http2-prior-knowledge -H content-type:application/grpc --data-binary @- http://127.0.0.1:9001/galumph.v2.Galumph/Table | grep -a 'grpc-status: 0'"
        );

        // An instance that must stop first keeps running if the new image can't be unpacked.
        _ = new TestImage(
            lab.In("broken"),
            Run,
            [
                ["../outside"],
            ]
        );
        await shell.RunAsync($"crux apply {WithVolume("one")} --wait; crux exec db1 -- busybox touch /dev/shm/first");
        Assert.Contains(
            "leads outside its folder",
            await shell.RunAsync($"crux apply {WithVolume("broken")} --wait", expected: 1)
        );
        Assert.Equal("first\n", await shell.RunAsync("crux exec db1 -- busybox ls /dev/shm"));
        await shell.RunAsync($"crux apply {WithVolume("two")} --wait");
        Assert.Equal("two\n", await shell.RunAsync("crux exec db1 -- busybox cat /www/index.html"));

        string WithVolume(string image) =>
            flock.Write("db.khan", $"run db1 {{\n image \"./{image}\"\n port http\n volume data\n}}");

        TestImage Image(string name, string? architecture = null) =>
            new(
                lab.In(name),
                Run,
                [
                    [$"www/index.html = {name}"],
                ],
                architecture
            );

        string List(string image, string more = "") =>
            flock.Write(
                "web.khan",
                $"run web1 x2 apart node {{\n image \"{image}\"\n port http\n check http on http\n uses site1 as 127.0.0.1:9000\n}}\n{more}"
            );
    }
}
