namespace Crux.Operations.Registries;

/// <summary>A place at which to ask for an image: a mirror, or the registry itself.</summary>
/// <param name="IsInsecure">Whether it may have any certificate, or speak plain HTTP.</param>
public sealed record ImageSource(ImageReference Reference, bool IsInsecure);
