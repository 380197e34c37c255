namespace Crux.Intent.Hordes;

/// <summary>What an operator may do in a horde. Where several are needed, one of them is enough.</summary>
[Flags]
public enum HordeRights
{
    /// <summary>Nothing. A call that needs this is only for operators of the flock.</summary>
    None = 0,

    /// <summary>Read lists, state, logs and manifests.</summary>
    View = 1,

    /// <summary>Add to muster.</summary>
    Publish = 2,

    /// <summary>Change what runs.</summary>
    Deploy = 4,

    /// <summary>Manage operators and peers.</summary>
    Admin = 8,

    /// <summary>Every right.</summary>
    All = View | Publish | Deploy | Admin,
}
