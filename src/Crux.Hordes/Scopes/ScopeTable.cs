using Crux.Intent.Hordes;
using Google.Protobuf;
using Google.Protobuf.Reflection;

namespace Crux.Hordes.Scopes;

/// <summary>The calls that can be limited to a horde. An operator of a horde is refused every other call.</summary>
public sealed class ScopeTable
{
    private readonly List<Action<ScopeTable>> _parts;
    private readonly Dictionary<string, CallScope> _scopes = new(StringComparer.OrdinalIgnoreCase);
    private readonly Lazy<Dictionary<string, CallScope>> _filled;

    internal ScopeTable(params IEnumerable<Action<ScopeTable>> parts)
    {
        _parts = [.. parts];
        _filled = new(() =>
        {
            _parts.ForEach(part => part(this));
            return _scopes;
        });
    }

    internal HordeFiles Files { get; } = new();

    /// <summary>Has <paramref name="part"/> add its methods when the table is first needed. Call it in a system's constructor.</summary>
    public void Include(Action<ScopeTable> part) => _parts.Add(part);

    /// <summary>Adds a method.</summary>
    /// <param name="request">Turns the names of each request into full names, or throws.</param>
    /// <param name="reply">Removes what belongs to others from a copy of each reply.</param>
    /// <param name="prepare">Reads what those two need.</param>
    public void Add<TRequest, TReply>(
        ServiceDescriptor service,
        string method,
        HordeRights needs,
        Action<TRequest, HordeCall>? request = null,
        Action<TReply, HordeCall>? reply = null,
        Func<HordeCall, Task>? prepare = null
    )
        where TReply : IDeepCloneable<TReply>
    {
        if (
            service.FindMethodByName(method) is not { } found
            || found.InputType.ClrType != typeof(TRequest)
            || found.OutputType.ClrType != typeof(TReply)
        )
            throw new ArgumentException(
                $"{service.FullName} has no method {method} with these messages.",
                nameof(method)
            );
        _scopes.Add(
            $"/{service.FullName}/{method}",
            new(needs, (message, call) => request?.Invoke((TRequest)message, call), Limit, prepare)
        );

        object Limit(object message, HordeCall call)
        {
            var copy = reply is null ? (TReply)message : ((TReply)message).Clone();
            reply?.Invoke(copy, call);
            return copy;
        }
    }

    // Routes take any case, and a slash at the end.
    internal CallScope? Find(string path) => _filled.Value.GetValueOrDefault(path.TrimEnd('/'));
}
