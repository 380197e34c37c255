using Crux.Contracts.Files;
using Crux.Plumbing.Archives;

namespace Crux.Placement.Muster.Programs;

/// <summary>Finds out how to start an artifact, and refuses one that could not start.</summary>
/// <remarks>It gives the program its run bit in the artifact. Every refusal is an <see cref="EntryPointException"/>.</remarks>
/// <param name="path">What the operator named, for messages.</param>
public sealed class EntryPointFinder(ArtifactTree tree, string path)
{
    private const string RuntimeConfig = ".runtimeconfig.json";

    /// <summary>What the kernel reads to recognise a program.</summary>
    private const int HeadBytes = 256;

    private readonly List<ArtifactEntry> _files = [.. tree.Entries.Where(entry => entry.Source is not null)];

    /// <summary>
    /// The entry point that <paramref name="exec"/> or <paramref name="function"/> names, or else the only one, or the one at the top
    /// that has the api's name.
    /// </summary>
    public EntryPoint Find(InstanceName instance, string? exec, string? function)
    {
        if (exec is not null && function is not null)
            throw Wrong("Give --exec for a program or --function for a plugin, not both.");
        if (_files.Count == 0)
            throw Wrong($"{path} holds no file. Name the program, its directory or its archive.");
        return function is not null
            ? FindFunction(instance, function)
            : Check(exec is not null ? Normalize(exec) : FindDotnetProgram() ?? FindExecutable(instance.Api));
    }

    private static EntryPointException Wrong(string message) => new(message);

    private static bool IsAssemblyName(string name) => name.EndsWith(".dll", StringComparison.Ordinal);

    private static string DirectoryOf(string name) => name[..(name.LastIndexOf('/') + 1)];

    private static int DepthOf(string name) => name.AsSpan().Count('/');

    private static string Choices(IEnumerable<string> names)
    {
        const int Shown = 5;
        var all = names.ToList();
        return string.Join(", ", all.Take(Shown)) + (all.Count > Shown ? $" and {all.Count - Shown} more" : "");
    }

    // Byte 5 of an ELF header gives the byte order, and bytes 18 and 19 the machine.
    private static string ArchOf(byte[] head) =>
        head is not [0x7F, (byte)'E', (byte)'L', (byte)'F', ..] || head.Length < 20
            ? ""
            : (head[5] == 2 ? (head[18] << 8) | head[19] : (head[19] << 8) | head[18]) switch
            {
                3 => "x86",
                21 => "ppc64le",
                22 => "s390x",
                40 => "arm",
                62 => "x64",
                183 => "arm64",
                243 => "riscv64",
                258 => "loongarch64",
                var other => $"elf-{other}",
            };

    private static string Normalize(string exec) =>
        Path.IsPathRooted(exec) || exec.Split('/').Contains("..")
            ? throw Wrong(
                $"--exec {exec} is not inside what is published. Give a path relative to its top, such as --exec bin/server."
            )
            : ArtifactPath.Normalize(exec);

    private static byte[] HeadOf(ArtifactEntry file)
    {
        using var content = File.OpenRead(file.Source!);
        var head = new byte[HeadBytes];
        return head[..content.ReadAtLeast(head, head.Length, throwOnEndOfStream: false)];
    }

    private static bool IsProgram(ArtifactEntry file) =>
        HeadOf(file) is [0x7F, (byte)'E', (byte)'L', (byte)'F', ..] or [(byte)'#', (byte)'!', ..];

    private static bool IsLibraryName(string name) =>
        name.EndsWith(".so", StringComparison.Ordinal) || name.Contains(".so.", StringComparison.Ordinal);

    private IEnumerable<(string Name, AssemblyFacts Facts)> Assemblies(
        Func<string, bool> isWanted,
        string? wantedMethod = null
    ) =>
        from file in _files
        where IsAssemblyName(file.Name) && isWanted(file.Name)
        let facts = AssemblyFacts.Read(file.Source!, wantedMethod)
        where facts is not null
        orderby DepthOf(file.Name)
        select (file.Name, facts);

    private EntryPoint FindFunction(InstanceName instance, string function)
    {
        var assemblies = Assemblies(_ => true, function).ToList();
        var services = assemblies
            .SelectMany(assembly =>
                assembly.Facts.Services.Select(service => (Assembly: assembly.Name, Method: service))
            )
            .ToList();
        var matches = services.FindAll(service => AssemblyFacts.IsSameName(service.Method.Name, function));
        if (matches.Count == 0)
        {
            throw Wrong(
                assemblies.Exists(assembly => assembly.Facts.HasWantedMethod)
                    ? $"{function} has no [CruxService] attribute. Add [CruxService(\"{instance}\")] to it."
                : services.Count > 0
                    ? $"No assembly in {path} has the method {function}. "
                        + $"Give --function one of: {Choices(services.Select(service => service.Method.Name).Distinct())}."
                : $"No assembly in {path} has the method {function}, or any method with [CruxService]. Name the output directory of 'dotnet publish'."
            );
        }
        // The output of 'dotnet build' has further copies in subdirectories.
        matches = matches.FindAll(match => DepthOf(match.Assembly) == DepthOf(matches[0].Assembly));
        if (matches.Count > 1)
            throw Wrong(
                $"{function} is defined more than once, in {Choices(matches.Select(match => match.Assembly))}. Keep one of them."
            );
        var (name, method) = matches[0];
        if (!method.IsCallable)
            throw Wrong(
                $"{function} can't be called as a service. "
                    + "Declare it as 'static Task Name(CancellationToken quit, ChannelWriter<Heartbeat[]> alive, IServiceNetwork network)'."
            );
        if (!InstanceName.TryParse(method.Instance, out var declared, out var problem))
            throw Wrong($"The [CruxService] attribute of {function} is wrong: {problem}");
        return declared.Equals(instance)
            ? new EntryPoint(name, method.Name, SelfRegistering: true)
            : throw Wrong(
                $"{function} has [CruxService(\"{method.Instance}\")], and --as says {instance}. "
                    + $"Publish it with --as {declared}, or change the attribute."
            );
    }

    // 'dotnet publish' writes NAME.runtimeconfig.json beside NAME.dll. An archive often wraps that in one directory.
    private string? FindDotnetProgram()
    {
        var top = _files.Min(file => DepthOf(file.Name));
        var programs = _files
            .Where(file => DepthOf(file.Name) == top && file.Name.EndsWith(RuntimeConfig, StringComparison.Ordinal))
            .Select(file => file.Name[..^RuntimeConfig.Length])
            .Where(stem =>
                tree.FindFile(stem + ".dll") is { } assembly
                && AssemblyFacts.Read(assembly.Source!) is { HasMain: true }
            )
            .Select(stem => IsSelfContained(stem) && tree.FindFile(stem) is not null ? stem : stem + ".dll")
            .ToList();
        return programs.Count > 1
            ? throw Wrong($"{path} holds several .NET programs. Choose one with --exec: {Choices(programs)}.")
            : programs.FirstOrDefault();
    }

    private bool IsSelfContained(string stem) => tree.FindFile(DirectoryOf(stem) + "libhostfxr.so") is not null;

    private string FindExecutable(string api)
    {
        if (_files is [var only] && !IsAssemblyName(only.Name))
            return only.Name;
        var programs = _files.Where(file => !IsLibraryName(file.Name) && IsProgram(file)).ToList();
        if (programs.Exists(file => file.IsExecutable))
            programs.RemoveAll(file => !file.IsExecutable);
        if (programs is [var program])
            return program.Name;
        if (programs.Exists(file => file.Name == api))
            return api;
        if (programs.Count > 1)
            throw Wrong(
                $"{path} holds several programs. Choose one with --exec: {Choices(programs.Select(file => file.Name))}."
            );
        var services = Assemblies(_ => true).SelectMany(assembly => assembly.Facts.Services);
        if (services.Select(service => service.Name).Distinct().ToList() is { Count: > 0 } functions)
            throw Wrong(
                $"{path} holds a plugin and no program. Name its method with --function: {Choices(functions)}."
            );
        throw Wrong(
            _files.Exists(file => IsAssemblyName(file.Name) || file.Name.EndsWith(".csproj", StringComparison.Ordinal))
                ? $"{path} holds no complete .NET program. Run 'dotnet publish -o DIR', and publish DIR."
                : $"{path} holds no program: no Linux executable, no script that starts with '#!', and no output of 'dotnet publish'. "
                    + "To store data, use 'crux files put'."
        );
    }

    private EntryPoint Check(string exec)
    {
        if (tree.FindFile(exec) is not { } file)
        {
            var alike = _files
                .Select(it => it.Name)
                .Where(name => Path.GetFileName(name) == Path.GetFileName(exec))
                .ToList();
            throw Wrong(
                $"{path} has no file '{exec}'. "
                    + (
                        alike.Count > 0
                            ? $"Did you mean --exec {alike[0]}?"
                            : $"It has: {Choices(_files.Select(it => it.Name))}."
                    )
            );
        }
        var stem = IsAssemblyName(file.Name) ? file.Name[..^".dll".Length] : file.Name;
        if (IsAssemblyName(file.Name))
            CheckAssembly(file, stem);
        else
            CheckExecutable(file);
        var isDotnet = tree.FindFile(stem + RuntimeConfig) is not null;
        var linksClient = tree.FindFile(DirectoryOf(stem) + "Crux.Client.dll") is not null;
        var registersItself =
            isDotnet
            && linksClient
            && Assemblies(name => DirectoryOf(name) == DirectoryOf(stem)).Any(assembly => assembly.Facts.HostsService);
        return new EntryPoint(exec, "", registersItself, ArchOf(HeadOf(file)));
    }

    private void CheckAssembly(ArtifactEntry file, string stem)
    {
        if (AssemblyFacts.Read(file.Source!) is not { HasMain: true })
            throw Wrong(
                $"{file.Name} is not a .NET program: it has no Main. For a plugin, give --function Namespace.Type.Method instead of --exec."
            );
        if (tree.FindFile(stem + RuntimeConfig) is null)
            throw Wrong(
                $"{file.Name} needs {Path.GetFileName(stem)}{RuntimeConfig} beside it. Publish the whole output directory of 'dotnet publish'."
            );
    }

    private void CheckExecutable(ArtifactEntry file)
    {
        if (!IsProgram(file))
            throw Wrong(
                $"{file.Name} is not a Linux executable, a script or a tar(.gz) archive. "
                    + "A script needs a first line such as '#!/bin/sh'. To store data, use 'crux files put'."
            );
        var head = HeadOf(file);
        if (head[0] == '#' && Array.IndexOf(head, (byte)'\n') is > 0 and var end && head[end - 1] == '\r')
            throw Wrong(
                $"{file.Name} has Windows line endings, so Linux would not find its interpreter. Convert it, for example with dos2unix."
            );
        // A .NET apphost only starts the assembly beside it.
        if (_files.Count == 1 && File.Exists(file.Source + RuntimeConfig) && File.Exists(file.Source + ".dll"))
            throw Wrong(
                $"{file.Name} needs the files beside it. Publish the whole directory, {Path.GetDirectoryName(file.Source)}."
            );
        tree.MakeExecutable(file);
    }
}
