namespace Crux.Compose;

/// <summary>A remark about one line of a project. It never holds a secret.</summary>
/// <param name="Service">The name in the Compose file; empty if it concerns no service.</param>
/// <param name="Topic">The key or the cause, such as <c>privileged</c>.</param>
/// <param name="Text">What happens, or what is wrong and what to do.</param>
public sealed record Message(MessageKind Kind, Place Place, string Service, string Topic, string Text);
