namespace Crux.Intent.Lists;

/// <summary>What follows <c>secret.</c> in a variable: <c>KEY</c>, or <c>SERVICE/KEY</c> for a service of the same horde.</summary>
/// <param name="Owner">The full name of the service whose manifest has the secret.</param>
public readonly record struct SecretName(string Owner, string Key)
{
    /// <param name="reader">The full name of the service whose statement has the variable.</param>
    public static SecretName Of(string text, string reader) =>
        text.Split('/', 2) is [var owner, var key]
            ? new(HordeNames.Qualify(HordeNames.HordeOf(reader), owner), key)
            : new(reader, text);
}
