using System.Runtime.InteropServices;

namespace Crux.Linux;

/// <summary>Starts a process with <c>posix_spawn</c>: in a new session, with default signal handling.</summary>
public static unsafe partial class Spawner
{
    private const string Library = "libc";
    private const short ResetSignals = 0x04,
        SetSignalMask = 0x08,
        NewSession = 0x80;

    // Larger than posix_spawnattr_t, posix_spawn_file_actions_t and sigset_t in glibc and musl.
    private const int OpaqueWords = 128;

    private static readonly string[] SystemFolders = ["/usr/bin", "/bin", "/usr/sbin", "/sbin", "/usr/local/bin"];

    // One at a time: until its exec a child holds copies of all descriptors, and a copy that is open for writing makes another exec fail with ETXTBSY.
    private static readonly Lock Gate = new();

    /// <summary>The path of a program of util-linux or coreutils. PATH is not consulted.</summary>
    /// <exception cref="IOException">It is not installed.</exception>
    public static string Tool(string name) =>
        FindTool(name)
        ?? throw new IOException($"The program '{name}' is missing on this machine. Install util-linux and coreutils.");

    public static string? FindTool(string name) =>
        SystemFolders.Select(folder => Path.Combine(folder, name)).FirstOrDefault(File.Exists);

    /// <summary>Returns the pid. The child shares the calling thread's mount namespace. The caller must reap it.</summary>
    public static int Start(IReadOnlyList<string> command, IEnumerable<string> environment, StandardStreams streams)
    {
        var actions = stackalloc long[OpaqueWords];
        var attributes = stackalloc long[OpaqueWords];
        var signals = stackalloc long[OpaqueWords];
        nint[] arguments = [.. command.Select(Marshal.StringToCoTaskMemUTF8), 0];
        nint[] variables = [.. environment.Select(Marshal.StringToCoTaskMemUTF8), 0];
        using var input = Libc.Open("/dev/null", Libc.ReadOnly);
        Demand(InitActions(actions) | InitAttributes(attributes));
        try
        {
            Demand(
                AddDup(actions, (streams.Input ?? input).Number(), 0)
                    | AddDup(actions, streams.Output.Number(), 1)
                    | AddDup(actions, (streams.Error ?? streams.Output).Number(), 2)
            );
            // The first terminal that the leader of a new session opens becomes its controlling terminal.
            if (streams.Terminal is { } terminal)
                Demand(AddOpen(actions, 0, terminal, Libc.ReadWrite, 0));
            if (streams.Extra is { } extra)
                Demand(AddDup(actions, extra.Number(), 3));
            CloseFrom(actions, streams.Extra is null ? 3 : 4);
            new Span<long>(signals, OpaqueWords).Clear();
            Demand(SetMask(attributes, signals));
            new Span<long>(signals, OpaqueWords).Fill(-1);
            Demand(SetDefaults(attributes, signals) | SetFlags(attributes, ResetSignals | SetSignalMask | NewSession));
            lock (Gate)
            {
                Demand(Spawn(out var pid, command[0], actions, attributes, arguments, variables));
                return pid;
            }
        }
        finally
        {
            _ = DestroyActions(actions) | DestroyAttributes(attributes);
            Array.ForEach([.. arguments, .. variables], Marshal.FreeCoTaskMem);
        }

        void Demand(int error)
        {
            if (error != 0)
                throw new IOException($"Can't start {command[0]}: {Marshal.GetPInvokeErrorMessage(error)}.");
        }
    }

    private static void CloseFrom(long* actions, int first)
    {
        try
        {
            _ = AddCloseFrom(actions, first);
        }
        catch (EntryPointNotFoundException)
        {
            // Before glibc 2.34. Every descriptor that this process opens is close-on-exec anyway.
        }
    }

    [LibraryImport(Library, EntryPoint = "posix_spawn", StringMarshalling = StringMarshalling.Utf8)]
    private static partial int Spawn(
        out int pid,
        string path,
        long* actions,
        long* attributes,
        ReadOnlySpan<nint> arguments,
        ReadOnlySpan<nint> variables
    );

    [LibraryImport(Library, EntryPoint = "posix_spawn_file_actions_init")]
    private static partial int InitActions(long* actions);

    [LibraryImport(Library, EntryPoint = "posix_spawn_file_actions_destroy")]
    private static partial int DestroyActions(long* actions);

    [LibraryImport(Library, EntryPoint = "posix_spawn_file_actions_adddup2")]
    private static partial int AddDup(long* actions, int from, int to);

    [LibraryImport(
        Library,
        EntryPoint = "posix_spawn_file_actions_addopen",
        StringMarshalling = StringMarshalling.Utf8
    )]
    private static partial int AddOpen(long* actions, int number, string path, int flags, uint mode);

    [LibraryImport(Library, EntryPoint = "posix_spawn_file_actions_addclosefrom_np")]
    private static partial int AddCloseFrom(long* actions, int first);

    [LibraryImport(Library, EntryPoint = "posix_spawnattr_init")]
    private static partial int InitAttributes(long* attributes);

    [LibraryImport(Library, EntryPoint = "posix_spawnattr_destroy")]
    private static partial int DestroyAttributes(long* attributes);

    [LibraryImport(Library, EntryPoint = "posix_spawnattr_setflags")]
    private static partial int SetFlags(long* attributes, short flags);

    [LibraryImport(Library, EntryPoint = "posix_spawnattr_setsigmask")]
    private static partial int SetMask(long* attributes, long* signals);

    [LibraryImport(Library, EntryPoint = "posix_spawnattr_setsigdefault")]
    private static partial int SetDefaults(long* attributes, long* signals);
}
