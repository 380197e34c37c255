namespace Crux.Pastiche.S3;

/// <summary>A refusal with S3's own status and error code.</summary>
internal sealed class S3Exception(int status, string code, string message) : Exception(message)
{
    public int Status => status;

    public string Code => code;

    public static S3Exception Invalid(string message) => new(400, "InvalidArgument", message);

    public static S3Exception Denied(string message) => new(403, "AccessDenied", message);

    public static S3Exception Unsupported(string what, string advice = "") =>
        new(501, "NotImplemented", $"This endpoint does not support {what}. {advice}".TrimEnd());

    /// <summary>The only error after which a change may have happened. Clients repeat a request that gets a 500.</summary>
    public static S3Exception UnknownOutcome() =>
        new(
            500,
            "OutcomeUnknown",
            "The store stopped answering during the write, so it may or may not have happened. Repeat it, or read the object."
        );

    public static S3Exception NoSuchVersion() =>
        Invalid("Objects have no versions here. Leave out the version id, or give 'null'.");

    public static S3Exception Incomplete() =>
        new(
            400,
            "IncompleteBody",
            "The body is not as long as announced, or its chunks are malformed. Nothing was stored."
        );

    public static S3Exception WrongSignature() =>
        new(403, "SignatureDoesNotMatch", "The signature does not match the request. Check the secret key.");

    public static S3Exception PreconditionFailed() =>
        new(412, "PreconditionFailed", "A condition of the request does not hold.");

    public static S3Exception NoSuchKey() => new(404, "NoSuchKey", "The object does not exist.");

    public static S3Exception TooLarge() =>
        new(400, "EntityTooLarge", $"An object has at most {PasticheLimits.MaxFileBytes >> 30} GiB.");

    public static S3Exception MalformedXml() =>
        new(400, "MalformedXML", "The body is not the XML that this request takes, or has too many entries.");
}
