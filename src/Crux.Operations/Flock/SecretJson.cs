namespace Crux.Operations.Flock;

/// <summary><c>crux secret new --json</c>: where the files are; never what is in them.</summary>
[AnswerOf("secret new")]
public sealed record SecretJson(string Name, string FlockFile, string OperatorKeyFile, string Fingerprint);
