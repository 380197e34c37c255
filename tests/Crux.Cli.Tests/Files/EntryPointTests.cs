using System.Reflection;
using System.Reflection.Metadata;
using System.Reflection.Metadata.Ecma335;
using System.Reflection.PortableExecutable;
using System.Runtime.InteropServices;
using Crux.Placement.Muster.Programs;
using Crux.Plumbing.Archives;

namespace Crux.Cli.Tests.Files;

public sealed class EntryPointTests : IDisposable
{
    private const string Plugin = "Crux.Cli.Tests.Files.SamplePlugin";

    private readonly TemporaryFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Theory]
    [InlineData("run:script notes:text", null, "run")]
    [InlineData("bin/web:elf* lib/libz.so.1:elf* hook:script", null, "bin/web")]
    [InlineData("a:elf* b:script", "./b", "b")]
    [InlineData("ntp:elf* tool:elf* part/ntp:elf*", null, "ntp")]
    [InlineData("app:elf* app.dll:main app.runtimeconfig.json:text lib.dll:library", null, "app.dll")]
    [InlineData(
        "v1/app.dll:main v1/app.runtimeconfig.json:text v1/publish/app.dll:main v1/publish/app.runtimeconfig.json:text",
        null,
        "v1/app.dll"
    )]
    [InlineData("app:elf app.dll:main app.runtimeconfig.json:text libhostfxr.so:elf* createdump:elf*", null, "app")]
    public void The_program_is_recognised_and_can_run(string files, string? exec, string expected)
    {
        using var tree = Open(files);

        Assert.Equal(new EntryPoint(expected, "", SelfRegistering: false), Find(tree, exec));
        Assert.True(expected.EndsWith(".dll", StringComparison.Ordinal) || tree.FindFile(expected)!.IsExecutable);
    }

    [Fact]
    public void An_executable_names_the_processor_that_it_needs()
    {
        using var tree = ArtifactTree.Open("/bin/sh", ArchiveLimits.Default, TestContext.Current.CancellationToken);
        Assert.Equal(RuntimeInformation.OSArchitecture.ToString().ToLowerInvariant(), Find(tree).Arch);
    }

    [Theory]
    [InlineData("host", true)]
    [InlineData("main", false)]
    public void Only_a_program_that_hosts_a_service_registers_itself(string kind, bool expected)
    {
        using var tree = Open($"app.dll:{kind} app.runtimeconfig.json:text Crux.Client.dll:library");
        Assert.Equal(expected, Find(tree).SelfRegistering);
    }

    [Theory]
    [InlineData("Run", "Crux.Cli.Tests.Files.SamplePlugin.Run")]
    [InlineData("Inner.Serve", "Crux.Cli.Tests.Files.SamplePlugin+Inner.Serve")]
    public void A_function_is_found_in_its_assembly(string method, string recorded)
    {
        using var tree = Open("a.dll:library broken.dll:text ntp.dll:plugin");
        Assert.Equal(
            new EntryPoint("ntp.dll", recorded, SelfRegistering: true),
            Find(tree, function: $"{Plugin}.{method}")
        );
    }

    [Theory]
    [InlineData("", null, null, "holds no file")]
    [InlineData("a:elf* b:script*", null, null, "Choose one with --exec: a, b")]
    [InlineData(
        "a.dll:main a.runtimeconfig.json:text b.dll:main b.runtimeconfig.json:text",
        null,
        null,
        "--exec: a.dll, b.dll"
    )]
    [InlineData("run:text", null, null, "'#!/bin/sh'")]
    [InlineData("run:crlf", null, null, "Windows line endings")]
    [InlineData("a.txt:text b.txt:text", null, null, "holds no program")]
    [InlineData("app.csproj:text Program.cs:text", null, null, "Run 'dotnet publish -o DIR'")]
    [InlineData("bin/web:elf*", "web", null, "Did you mean --exec bin/web?")]
    [InlineData("web:elf*", "../web", null, "is not inside")]
    [InlineData("app.dll:main", "app.dll", null, "needs app.runtimeconfig.json")]
    [InlineData("lib.dll:library", "lib.dll", null, "has no Main")]
    [InlineData("ntp.dll:plugin", null, null, "Name its method with --function")]
    [InlineData("ntp.dll:plugin", "ntp.dll", "Run", "not both")]
    [InlineData("ntp.dll:plugin", null, "Rnu", "SamplePlugin.Run")]
    [InlineData("ntp.dll:plugin", null, "Unmarked", "Add [CruxService(\"ntp_2\")]")]
    [InlineData("ntp.dll:plugin", null, "NoParameters", "Declare it as")]
    public void A_mistake_is_refused_with_its_fix(string files, string? exec, string? method, string fix)
    {
        using var tree = Open(files);
        Assert.Contains(
            fix,
            Assert
                .Throws<EntryPointException>(() => Find(tree, exec, method is null ? null : $"{Plugin}.{method}"))
                .Message,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public void A_function_of_another_instance_is_refused()
    {
        using var tree = Open("ntp.dll:plugin");
        var failure = Assert.Throws<EntryPointException>(() =>
            new EntryPointFinder(tree, "out").Find(InstanceName.Parse("ntp_3"), null, $"{Plugin}.Run")
        );
        Assert.Contains("Publish it with --as ntp_2", failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_damaged_assembly_is_read_or_ignored()
    {
        var random = new Random(87);
        var ignored = 0;
        for (var round = 0; round < 500; round++)
        {
            var image = Assembly(hasMain: true, "CruxHost");
            for (var flips = 0; flips < 4; flips++)
                image[random.Next(image.Length / 2)] = (byte)random.Next(256);
            File.WriteAllBytes(_folder.At("a.dll"), image);
            ignored += AssemblyFacts.Read(_folder.At("a.dll"), "A.B") is null ? 1 : 0;
        }
        Assert.InRange(ignored, 1, 499);
    }

    private static EntryPoint Find(ArtifactTree tree, string? exec = null, string? function = null) =>
        new EntryPointFinder(tree, "out").Find(InstanceName.Parse("ntp_2"), exec, function);

    // An assembly with no code that refers to one type of Crux.Client.
    private static byte[] Assembly(bool hasMain, string clientType)
    {
        var metadata = new MetadataBuilder();
        metadata.AddModule(0, metadata.GetOrAddString("a.dll"), default, default, default);
        var client = metadata.AddAssemblyReference(
            metadata.GetOrAddString("Crux.Client"),
            new Version(1, 0),
            default,
            default,
            default(AssemblyFlags),
            default
        );
        metadata.AddTypeReference(client, metadata.GetOrAddString("Crux.Client"), metadata.GetOrAddString(clientType));
        var image = new BlobBuilder();
        new ManagedPEBuilder(
            PEHeaderBuilder.CreateLibraryHeader(),
            new MetadataRootBuilder(metadata),
            new BlobBuilder(),
            entryPoint: hasMain ? MetadataTokens.MethodDefinitionHandle(1) : default,
            deterministicIdProvider: _ => default
        ).Serialize(image);
        return image.ToArray();
    }

    // Each word is NAME:KIND, with a star for the run bit.
    private ArtifactTree Open(string files)
    {
        foreach (var file in files.Split(' ', StringSplitOptions.RemoveEmptyEntries).Select(word => word.Split(':')))
        {
            var path = _folder.At(file[0]);
            Directory.CreateDirectory(Path.GetDirectoryName(path)!);
            File.WriteAllBytes(
                path,
                file[1].TrimEnd('*') switch
                {
                    "elf" => [0x7F, .. "ELF"u8],
                    "script" => [.. "#!/bin/sh\n"u8],
                    "crlf" => [.. "#!/bin/sh\r\n"u8],
                    "main" => Assembly(hasMain: true, "CruxChannel"),
                    "host" => Assembly(hasMain: true, "CruxServiceHosting"),
                    "library" => Assembly(hasMain: false, "CruxChannel"),
                    "plugin" => File.ReadAllBytes(typeof(SamplePlugin).Assembly.Location),
                    _ => [.. "text"u8],
                }
            );
            File.SetUnixFileMode(path, UnixFileMode.UserRead | (file[1].EndsWith('*') ? UnixFileMode.UserExecute : 0));
        }
        return ArtifactTree.Open(_folder.Path, ArchiveLimits.Default, TestContext.Current.CancellationToken);
    }
}
