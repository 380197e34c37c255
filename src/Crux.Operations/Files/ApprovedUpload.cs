namespace Crux.Operations.Files;

/// <summary>An instance that came through S3, and that an operator has signed.</summary>
/// <param name="IsNew">False if an operator had signed it before.</param>
/// <param name="Removed">The older instances that the retention rule removed.</param>
public sealed record ApprovedUpload(
    string Instance,
    bool IsNew,
    string Publisher,
    string Checksum,
    IReadOnlyList<string> Removed
);
