namespace Crux.Placement.Muster.Programs;

/// <summary>A method with <c>[CruxService]</c>.</summary>
/// <param name="Name"><c>Namespace.Type.Method</c>, with <c>+</c> before a nested type.</param>
/// <param name="Instance">The name in the attribute.</param>
/// <param name="IsCallable">Whether it is static, not generic, and has three parameters.</param>
public sealed record ServiceMethod(string Name, string Instance, bool IsCallable);
