using Crux.Contracts.Instances;
using Crux.Launcher.Disks;
using Crux.Launcher.Launching;
using Crux.Launcher.Protocol;
using Crux.Plumbing;
using Google.Protobuf;

namespace Crux.Launcher.Replicas;

/// <summary>Opens and closes one copy, and runs its tasks.</summary>
/// <remarks>Thread-safe. All that may wait for the device runs on a thread of its own, so that no command does.</remarks>
internal sealed class ContentDriver : IDisposable
{
    private static readonly TimeSpan RetryPause = TimeSpan.FromSeconds(1);

    private readonly object _gate = new();

    // Held during each piece of work on the files.
    private readonly Lock _working = new();
    private readonly ReplicaSite _site;
    private readonly ReplicaPaths _paths;
    private readonly ReplicaContent _content;
    private readonly ReplicaState _state;
    private readonly Func<DrbdStatus> _status;
    private CancellationTokenSource _work = new();
    private bool _isOpened,
        _hasContent,
        _fillsDevice,
        _isTidy,
        _isFlushDue,
        _isRemoved;
    private string _problem = "";

    /// <summary>Takes over from an earlier launcher, if there was one since the boot.</summary>
    public ContentDriver(ReplicaSite site, ReplicaPaths paths, ulong serial, Func<DrbdStatus> status)
    {
        _site = site;
        _paths = paths;
        _status = status;
        _content = new(site, paths, serial);
        _state = File.Exists(paths.State)
            ? ReplicaState.Parser.ParseFrom(File.ReadAllBytes(paths.State))
            : new() { Version = Wire.Version };
        _content.Recover();
        Publish();
    }

    /// <summary>0 before the first <see cref="SetMinor"/> since the boot.</summary>
    public int Minor => Read(() => _state.Minor);

    public bool IsOpen => Read(() => _state.Wanted || _state.Ending == ReplicaEnding.Close);

    public bool HasExport => _content.HasExport;

    private bool IsReady => _state is { Wanted: true, Ending: ReplicaEnding.None } && _isOpened && _hasContent;

    private bool HasTask => _state is { TaskDone: false, TaskProblem: "" } && (_state.TaskId != 0 || _state.Task != 0);

    private DrbdDevice Device => new(_paths, Minor);

    /// <summary>Call it once the launcher knows its instances.</summary>
    public void Start()
    {
        if (_state.Ending == ReplicaEnding.Kill)
            _site.Gate.Evict(_paths.Owner);
        LauncherHost.Background(Run);
    }

    public void SetMinor(int minor) => Change(() => _state.Minor = minor);

    public void Open() => Change(() => _state.Wanted = true);

    public void Close() => End(ReplicaEnding.Close);

    /// <summary>When it returns, no process that had the content can run again.</summary>
    public void Kill()
    {
        try
        {
            End(ReplicaEnding.Kill);
        }
        finally
        {
            _site.Gate.Evict(_paths.Owner);
        }
    }

    /// <exception cref="IOException">The copy is not open.</exception>
    public void SetTask(ContentTask task, ulong id) =>
        Change(() =>
        {
            if (!_state.Wanted)
                throw new IOException("The copy is not open, so it takes no task.");
            if (_state.Task == task && _state.TaskId == id)
                return;
            CancelWork();
            ForgetTask();
            _state.Task = task;
            _state.TaskId = id;
        });

    /// <summary>Has the file system enlarged if the device is larger.</summary>
    public void NoteGrowth() => Change(() => _fillsDevice = false);

    /// <summary>Has all that the instances have written sent to both disks.</summary>
    public void FlushSoon()
    {
        lock (_gate)
        {
            _isFlushDue = true;
            Monitor.PulseAll(_gate);
        }
    }

    /// <inheritdoc cref="ReplicaContent.OutdateExport"/>
    public void OutdateExport() => _content.OutdateExport();

    /// <inheritdoc cref="ReplicaContent.AbandonImport"/>
    public void AbandonImport() => _content.AbandonImport();

    /// <summary>Returns whether it is closed and unmounted within <paramref name="limit"/>.</summary>
    public bool WaitUntilClosed(TimeSpan limit)
    {
        lock (_gate)
        {
            while (_state is { Wanted: false, Ending: not ReplicaEnding.None } && Monitor.Wait(_gate, limit)) { }
            return _state is { Wanted: false, Ending: ReplicaEnding.None };
        }
    }

    /// <summary>Ends the thread of a closed copy.</summary>
    public void Dispose()
    {
        lock (_gate)
        {
            _isRemoved = true;
            _work.Dispose();
            Monitor.PulseAll(_gate);
        }
    }

    /// <inheritdoc cref="ReplicaContent.Replace"/>
    /// <exception cref="InstanceRefusedException">The copy is not ready, or lacks the room.</exception>
    public void Replace(string folder)
    {
        // The thread may be waiting for the lock of the volumes, which the caller has.
        if (!_working.TryEnter(TimeSpan.FromSeconds(30)))
            throw new InstanceRefusedException($"The copy of {_paths.Owner} is busy. Try again.");
        try
        {
            var work = Read(() => IsReady ? _work.Token : new CancellationToken(canceled: true));
            work.ThrowIfCancellationRequested();
            _content.Replace(folder, work);
        }
        catch (OperationCanceledException)
        {
            throw new InstanceRefusedException($"This node's copy of {_paths.Owner} is not ready. Try again.");
        }
        catch (IOException problem) when (ReplicaContent.IsFull(problem))
        {
            throw new InstanceRefusedException(
                $"The restored data does not fit into {_paths.Owner} beside the present data. Restore it with --to and a node that has neither copy."
            );
        }
        finally
        {
            _working.Exit();
        }
    }

    /// <summary>Fills in its part of the copy's view.</summary>
    public void Describe(ReplicaView view)
    {
        lock (_gate)
        {
            view.Open = IsOpen;
            view.Ready = IsReady;
            view.TaskId = _state.TaskId;
            view.TaskDone = _state.TaskDone;
            view.TaskProblem = _state.TaskProblem;
            view.Problem = _problem;
            // Under the lock, so that it is still mounted. ext4 answers from memory.
            var room = view.Ready ? DiskRoom.Of(_paths.Root) : default;
            view.TotalBytes = room.TotalBytes;
            view.FreeBytes = room.FreeBytes;
        }
    }

    private T Read<T>(Func<T> read)
    {
        lock (_gate)
            return read();
    }

    private void Change(Action change)
    {
        lock (_gate)
        {
            change();
            Publish();
            Monitor.PulseAll(_gate);
            _site.Changed();
            Directory.CreateDirectory(_paths.Run, Modes.Private);
            DurableFile.Replace(_paths.State, _state.ToByteArray());
        }
    }

    private void Publish()
    {
        var isSealed = _state is { Task: ContentTask.FinishExport, TaskProblem: "" };
        var access =
            !IsReady ? FolderAccess.Closed
            : isSealed ? FolderAccess.Sealed
            : FolderAccess.Ready;
        _site.Gate.Set(_paths.Owner, access);
    }

    private void End(ReplicaEnding ending) =>
        Change(() =>
        {
            if (_state is { Wanted: false, Ending: ReplicaEnding.None })
                return;
            _state.Wanted = false;
            _state.Ending = _state.Ending == ReplicaEnding.Kill ? ReplicaEnding.Kill : ending;
            ForgetTask();
            CancelWork();
            if (!_site.Volumes.IsMounted(_paths.Owner))
                return;
            _site.Volumes.Mounted.Unlist(_paths.Owner);
            _site.Volumes.Refresh();
        });

    private void ForgetTask()
    {
        _state.Task = ContentTask.None;
        _state.TaskId = 0;
        _state.TaskDone = false;
        _state.TaskProblem = "";
    }

    private void CancelWork()
    {
        _work.Cancel();
        _work = new();
    }

    private void Run()
    {
        while (WaitForWork() is { } work)
        {
            var problem = "";
            try
            {
                lock (_working)
                    work();
            }
            catch (OperationCanceledException)
            {
                // Another command has come.
            }
            catch (Exception failure) when (failure is not OutOfMemoryException)
            {
                // No copy may end the launcher: it enforces leases.
                problem = failure.Message;
            }
            lock (_gate)
            {
                _problem = problem;
                _site.Changed();
                if (problem.Length > 0)
                    Monitor.Wait(_gate, RetryPause);
            }
        }
    }

    // Null once the copy is removed.
    private Action? WaitForWork()
    {
        lock (_gate)
        {
            for (; !_isRemoved; Monitor.Wait(_gate))
            {
                var token = _work.Token;
                var task = _state.Task;
                if (_state.Ending != ReplicaEnding.None)
                    return Unmount;
                if (!_state.Wanted)
                    continue;
                if (!_isOpened)
                    return () => Mount(token);
                if (!_fillsDevice)
                    return Fill;
                if (HasTask)
                    return () => RunTask(task, token);
                if (_hasContent && !_isTidy)
                    return Tidy;
                if (_hasContent && _isFlushDue)
                    return Flush;
            }
            return null;
        }
    }

    private void Mount(CancellationToken cancellationToken)
    {
        var hasContent = _content.Open(Device.Path, cancellationToken);
        // Instances will change the content, unless the last export still keeps them out.
        if (Read(() => _state.Task) != ContentTask.FinishExport)
            _content.OutdateExport();
        Change(() =>
        {
            _isOpened = true;
            _hasContent = hasContent;
        });
    }

    private void Unmount()
    {
        _content.Close(() => _status().IsFrozen);
        Change(() =>
        {
            _state.Ending = ReplicaEnding.None;
            _isOpened = _hasContent = _fillsDevice = _isTidy = false;
        });
    }

    private void Fill()
    {
        // First, so that growth meanwhile is not missed.
        Read(() => _fillsDevice = true);
        try
        {
            if (_content.FileSystem.IsMounted)
                DiskTool.Run("resize2fs", Device.Path);
        }
        catch (IOException)
        {
            Read(() => _fillsDevice = false);
            throw;
        }
    }

    // In a process of its own, because the launcher could not exit while a thread waits for a frozen device.
    private void Flush()
    {
        Read(() => _isFlushDue = false);
        DiskTool.Run("sync", "--file-system", _paths.Root);
    }

    private void Tidy()
    {
        Read(() => _isTidy = true);
        _content.Tidy();
    }

    private void RunTask(ContentTask task, CancellationToken cancellationToken)
    {
        var problem = "";
        try
        {
            _content.Run(task, Device.Path, cancellationToken);
        }
        catch (Exception failure)
            when (failure is IOException or UnauthorizedAccessException or InstanceRefusedException)
        {
            problem = Explain(task, failure);
        }
        finally
        {
            // The content may be there although the task has failed or was replaced. Opening again shows it.
            var hasContent = _content.FileSystem.HasContent;
            var isShown = _content.FileSystem.IsShown;
            Change(() =>
            {
                _hasContent = hasContent && isShown;
                _isOpened = hasContent == isShown;
            });
        }
        Change(() =>
        {
            cancellationToken.ThrowIfCancellationRequested();
            _state.TaskDone = problem.Length == 0;
            _state.TaskProblem = problem;
        });
    }

    private string Explain(ContentTask task, Exception failure) =>
        !ReplicaContent.IsFull(failure) ? failure.Message
        : task is ContentTask.Export or ContentTask.FinishExport
            ? $"The node's disk has no room for a plain copy of {_paths.Owner}. Free some space there."
        : $"The data of {_paths.Owner} does not fit into {DiskText.Size(Device.SizeBytes)}. Raise its 'size'.";
}
