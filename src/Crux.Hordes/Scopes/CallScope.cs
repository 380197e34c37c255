using Crux.Intent.Hordes;

namespace Crux.Hordes.Scopes;

/// <summary>How one gRPC method is limited to a horde; see <see cref="ScopeTable.Add"/>.</summary>
internal sealed record CallScope(
    HordeRights Needs,
    Action<object, HordeCall> Request,
    Func<object, HordeCall, object> Reply,
    Func<HordeCall, Task>? Prepare
);
