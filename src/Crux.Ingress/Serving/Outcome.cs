namespace Crux.Ingress.Serving;

/// <summary>How a request was passed on.</summary>
/// <param name="Instance">The last one that was tried; null if there was none.</param>
/// <param name="AnsweredAt">As in <see cref="Forwarding.Attempt"/>.</param>
/// <param name="Problem">Why no instance got it; empty if one did, or none serves.</param>
internal readonly record struct Outcome(Backend? Instance, long AnsweredAt, string Problem);
