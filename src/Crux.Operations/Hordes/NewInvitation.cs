namespace Crux.Operations.Hordes;

/// <summary>An invitation that is to be written.</summary>
/// <param name="Validity">Such as 1h.</param>
/// <param name="Path">Null for NAME.invitation.</param>
public sealed record NewInvitation(PeerTerms Terms, string Validity, string? Path);
