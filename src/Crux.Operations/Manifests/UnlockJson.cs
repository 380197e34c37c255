namespace Crux.Cli.Manifests;

/// <summary>How many secrets are stored, earlier versions included, and how many of their keys were recovered.</summary>
[AnswerOf("secret unlock")]
internal sealed record UnlockJson(int Stored, int Unlocked);
