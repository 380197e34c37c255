namespace Crux.Compose;

/// <summary>What a message means for the user.</summary>
public enum MessageKind
{
    /// <summary>Something was changed or ignored.</summary>
    Note,

    /// <summary>The list is right, but runs only once a node consents, a secret is set, or a file exists.</summary>
    Todo,

    /// <summary>There is no list.</summary>
    Error,
}
