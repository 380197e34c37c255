using Crux.Scheduling;

namespace Crux.Placement.Proctor;

/// <summary>What has happened on one dean's streams since the last step.</summary>
/// <param name="Report">The newest; null if there was none.</param>
/// <param name="IsFirst">Whether a new stream has begun.</param>
/// <param name="IsGone">Whether the stream ended after that.</param>
public readonly record struct DeanNews(DeanReport? Report, bool IsFirst, bool IsGone);
