namespace Crux.Pastiche.S3;

/// <summary>The system that publishes uploads with the metadata <c>crux-instance</c>. It is in a project above this one.</summary>
public interface IArtifactPublisher
{
    /// <summary>Publishes a program, or confirms that it has this name already.</summary>
    /// <exception cref="InvalidDataException">It is no program, or the name is taken. Nothing was stored.</exception>
    Task PublishAsync(UploadedArtifact artifact, CancellationToken cancellationToken);
}
