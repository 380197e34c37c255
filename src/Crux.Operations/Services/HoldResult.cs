using Crux.Scheduling;

namespace Crux.Operations.Services;

/// <summary>Proctor's hold, and what a release would do.</summary>
public sealed record HoldResult(HoldJson Hold, PreviewReply Release);
