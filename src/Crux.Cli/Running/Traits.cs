namespace Crux.Cli.Running;

/// <summary>What the code that all commands share must know about one of them.</summary>
[Flags]
internal enum Traits
{
    None = 0,

    /// <summary>It and its subcommands take <c>--horde</c>. The others concern the whole flock.</summary>
    InHorde = 1,

    /// <summary>It changes nothing. Every other command names its flock when a context has chosen that.</summary>
    OnlyReads = 2,

    /// <summary>Its first argument names what it changes. A node audits that only if the call names the horde.</summary>
    ChangesNamed = 4,

    /// <summary>It would do something else on another node, so it never goes to one in the place of the named node.</summary>
    OnNamedNode = 8,

    /// <summary>It is a server, and turns to another member when its node dies, also without a context.</summary>
    Serves = 16,
}
