namespace Crux.Operations.Manifests;

/// <summary>How many secrets are stored, earlier versions included, and how many of their keys were recovered.</summary>
[AnswerOf("secret unlock")]
public sealed record UnlockJson(int Stored, int Unlocked);
