namespace Crux.Cli.Json;

/// <summary><c>crux secret replace --json</c>: where the new flock file is; never what is in it.</summary>
[AnswerOf("secret replace")]
internal sealed record SecretReplacedJson(string FlockFile, string Fingerprint, string SecretTag, uint Generation, bool Done);
