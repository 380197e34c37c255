namespace Crux.Operations.Flock;

/// <summary><c>crux secret replace --json</c>: where the new flock file is; never what is in it.</summary>
[AnswerOf("secret replace")]
public sealed record SecretReplacedJson(
    string FlockFile,
    string Fingerprint,
    string SecretTag,
    uint Generation,
    bool Done
);
