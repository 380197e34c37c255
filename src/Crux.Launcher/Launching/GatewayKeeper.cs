using Crux.Contracts.Instances;
using Crux.Launcher.Protocol;
using Crux.Linux;
using Crux.Plumbing;
using Google.Protobuf;

namespace Crux.Launcher.Launching;

/// <summary>Keeps the node's gateway running, as the node's user. Like instances, gateways outlive the launcher and are adopted.</summary>
/// <remarks>Thread-safe. A gateway that has a successor exits by itself when its last connection has ended.</remarks>
public sealed class GatewayKeeper(string folder, uint nodeUser, DotnetRuntime runtime, Action<string> log) : IDisposable
{
    /// <summary>With more retired gateways, the oldest is killed with its connections.</summary>
    private const int MaxRetired = 4;

    private const int FirstPauseMs = 100,
        LongestPauseMs = 5_000,
        StableMs = 10_000;

    /// <summary>A longer log is started anew with the next gateway.</summary>
    private const int MaxLogBytes = 1 << 20;

    private readonly Lock _gate = new();
    private readonly BootAlarm _alarm = new();
    private readonly List<ProcessHandle> _retired = [];
    private readonly PulseWatch _pulses = new();
    private ProcessHandle? _current;
    private GatewayCall? _call;
    private volatile int[] _pids = [];
    private uint _group;
    private long _startedMs,
        _startAtMs;
    private int _pauseMs;
    private bool _isUnsaved;

    /// <summary>Whether the node wants a gateway.</summary>
    public bool IsWanted => _call is not null;

    /// <summary>Whether the gateway serves routes, and so must outlive the daemon and the launcher even without instances.</summary>
    public bool IsIngress => _call is { Ingress: true };

    /// <summary>The gateways that run, also the retired ones.</summary>
    public IReadOnlyList<int> Pids => _pids;

    public static string LogIn(string folder) => Path.Combine(folder, "gateway.log");

    /// <summary>Adopts the gateways of an earlier launcher.</summary>
    public void Load()
    {
        if (Read() is not { } stored)
            return;
        _call = stored.Call;
        _group = stored.Group;
        foreach (var process in stored.Processes)
        {
            var handle = ProcessHandle.Adopt(process.Pid, process.StartTicks);
            if (!process.Retired)
                _current = handle;
            else if (handle is not null)
                _retired.Add(handle);
        }
        _pids = [.. All().Select(process => process.Pid)];
        ExpectPulse();
    }

    /// <summary>Notes that a gateway runs. One that falls silent is killed, and replaced unless it is retired.</summary>
    public void NotePulse(int pid)
    {
        lock (_gate)
        {
            if (_pids.Contains(pid))
                _pulses.NotePulse(pid);
        }
    }

    /// <summary>Starts this gateway unless it runs, and retires the other.</summary>
    /// <param name="call">Null for none.</param>
    /// <param name="group">The gid of the node.</param>
    public void Keep(GatewayCall? call, uint group)
    {
        if (call is not null && (!Path.IsPathRooted(call.Program) || $"{call.Program}{call.Folder}".Contains('\0')))
            throw new InstanceRefusedException("The gateway's program or folder is not valid.");
        lock (_gate)
        {
            if (Equals(call, _call))
                return;
            var isSameProgram = call is not null && Equals(new GatewayCall(call) { Ingress = IsIngress }, _call);
            if (_current is not null && !isSameProgram)
            {
                _retired.Add(_current);
                _current = null;
            }
            _retired.SkipLast(MaxRetired).ToList().ForEach(process => process.Signal(Libc.SigKill));
            _call = call;
            _group = group;
            _startAtMs = _pauseMs = 0;
            Save();
        }
        _alarm.Wake();
    }

    /// <summary>Kills all gateways. Call it when no instance runs.</summary>
    public void KillAll()
    {
        lock (_gate)
        {
            Keep(null, 0);
            _retired.ForEach(process => process.Signal(Libc.SigKill));
            _retired.ForEach(process => process.WaitForExit(TimeSpan.FromMilliseconds(LongestPauseMs)));
        }
    }

    /// <param name="changed">Called when a gateway has exited.</param>
    public void Run(Action changed, CancellationToken stopping)
    {
        using var registration = stopping.Register(_alarm.Wake);
        while (!stopping.IsCancellationRequested)
        {
            long due;
            List<int> watched;
            bool hasExited;
            lock (_gate)
            {
                KillSilent();
                hasExited = Collect();
                if (_call is not null && _current is null && Libc.BootMs >= _startAtMs)
                    Start(_call);
                if (_isUnsaved)
                    Save();
                due =
                    _call is not null && _current is null ? _startAtMs
                    : _isUnsaved ? Libc.BootMs + LongestPauseMs
                    : long.MaxValue;
                due = Math.Min(due, _pulses.DueMs);
                watched = [.. All().Select(process => process.Handle.Number())];
            }
            if (hasExited)
                changed();
            _alarm.Wait(due, watched);
        }
    }

    public void Dispose()
    {
        _alarm.Dispose();
        All().ForEach(process => process.Dispose());
    }

    private List<ProcessHandle> All() => _current is null ? [.. _retired] : [.. _retired, _current];

    private void ExpectPulse()
    {
        if (_current is not null && _call is { Pulses: true })
            _pulses.Expect(_current.Pid);
    }

    private void KillSilent()
    {
        foreach (var pid in _pulses.Look(Libc.BootMs))
        {
            log($"The gateway with pid {pid} does not answer, and is killed.");
            All().Find(process => process.Pid == pid)?.Signal(Libc.SigKill);
        }
    }

    // Returns whether any has exited.
    private bool Collect()
    {
        var exited = All().FindAll(process => process.WaitForExit(TimeSpan.Zero));
        foreach (var process in exited)
        {
            _pulses.Forget(process.Pid);
            var status = process.Reap();
            process.Dispose();
            if (_retired.Remove(process))
                continue;
            log(
                $"The gateway has ended ({Lifecycle.Describe(status, outOfMemory: false)}), and is started again. See {LogIn(folder)}."
            );
            _current = null;
            Pause();
        }
        if (exited.Count > 0)
            Save();
        return exited.Count > 0;
    }

    private void Pause()
    {
        _pauseMs = Libc.BootMs - _startedMs >= StableMs ? 0 : Math.Clamp(2 * _pauseMs, FirstPauseMs, LongestPauseMs);
        _startAtMs = Libc.BootMs + _pauseMs;
    }

    private void Start(GatewayCall call)
    {
        _startedMs = Libc.BootMs;
        try
        {
            // The node chooses the program, so it must run with the node's rights and no more.
            string[] credentials =
                nodeUser == Libc.EffectiveUser() ? [] : [$"--reuid={nodeUser}", $"--regid={_group}", "--clear-groups"];
            string[] gateway = [call.Program, "gateway", "--launcher", folder, "--folder", call.Folder];
            string[] variables =
            [
                $"DOTNET_ROOT={runtime.Root}",
                "DOTNET_EnableDiagnostics=0",
                "DOTNET_gcConcurrent=0",
                // 16 MiB. With less, a busy ingress collects its garbage many times a second.
                "DOTNET_GCgen0size=1000000",
                "MALLOC_ARENA_MAX=2",
                "SSL_CERT_FILE=/dev/null",
                "SSL_CERT_DIR=/dev/null",
            ];
            using var output = OpenLog();
            string[] command = [Spawner.Tool("setpriv"), "--no-new-privs", .. credentials, "--", .. gateway];
            _current = ProcessHandle.OfChild(Spawner.Start(command, variables, new(output)));
            ExpectPulse();
            Save();
        }
        catch (Exception problem) when (problem is IOException or UnauthorizedAccessException)
        {
            log($"Can't start the gateway: {problem.Message}");
            Pause();
        }
    }

    private Microsoft.Win32.SafeHandles.SafeFileHandle OpenLog()
    {
        const int Append = 0x400;
        var path = LogIn(folder);
        try
        {
            if (new FileInfo(path) is { Exists: true, Length: > MaxLogBytes })
                File.Delete(path);
            return Libc.Open(path, Libc.WriteOnly | Libc.Create | Append);
        }
        catch (IOException)
        {
            // A full disk must not keep the gateway from running.
            return Libc.Open("/dev/null", Libc.WriteOnly);
        }
    }

    private string StatePath() => Path.Combine(folder, "gateway1");

    // Null if the machine has restarted since it was written.
    private StoredGateway? Read()
    {
        try
        {
            var stored = StoredGateway.Parser.ParseFrom(File.ReadAllBytes(StatePath()));
            return stored.Version == Wire.Version && stored.BootId == ProcessStat.BootId ? stored : null;
        }
        catch (IOException)
        {
            return null;
        }
    }

    private void Save()
    {
        _pids = [.. All().Select(process => process.Pid)];
        var processes = All()
            .Select(it => new GatewayProcess
            {
                Pid = it.Pid,
                StartTicks = it.StartTicks,
                Retired = it != _current,
            });
        var stored = new StoredGateway
        {
            Version = Wire.Version,
            BootId = ProcessStat.BootId,
            Call = _call,
            Group = _group,
        };
        stored.Processes.AddRange(processes);
        try
        {
            if (_call is null && _pids.Length == 0)
                File.Delete(StatePath());
            else
                DurableFile.Replace(StatePath(), stored.ToByteArray());
            _isUnsaved = false;
        }
        catch (Exception problem) when (problem is IOException or UnauthorizedAccessException)
        {
            // It is tried again. Until then, a later launcher would start another gateway, which takes this one's sockets.
            if (!_isUnsaved)
                log($"Can't record the gateway: {problem.Message}");
            _isUnsaved = true;
        }
    }
}
