namespace Crux.Pastiche.S3;

/// <summary>A refusal with S3's own status and error code.</summary>
internal sealed class S3Exception(int status, string code, string message) : Exception(message)
{
    public int Status => status;

    public string Code => code;

    public static S3Exception Invalid(string message) => new(400, "InvalidArgument", message);

    public static S3Exception Denied(string message) => new(403, "AccessDenied", message);

    public static S3Exception Unsupported(string what) => new(501, "NotImplemented", $"This endpoint does not support {what}.");

    public static S3Exception Incomplete() => new(400, "IncompleteBody", "The body is not as long as announced, or its chunks are malformed. Nothing was stored.");

    public static S3Exception WrongSignature() => new(403, "SignatureDoesNotMatch", "The signature does not match the request. Check the secret key.");

    public static S3Exception PreconditionFailed() => new(412, "PreconditionFailed", "A condition of the request does not hold.");

    public static S3Exception NoSuchKey() => new(404, "NoSuchKey", "The object does not exist.");

    public static S3Exception TooLarge() => new(400, "EntityTooLarge", $"An object has at most {PasticheLimits.MaxFileBytes >> 30} GiB.");

    public static S3Exception MalformedXml() => new(400, "MalformedXML", "The body is not the XML that this request takes, or has too many entries.");
}
