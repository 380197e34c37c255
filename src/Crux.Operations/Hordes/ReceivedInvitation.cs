namespace Crux.Operations.Hordes;

/// <summary>An invitation that is to be accepted.</summary>
/// <param name="Path">Of its file; - for standard input.</param>
public sealed record ReceivedInvitation(PeerTerms Terms, string Path);
