using Crux.Contracts.Instances;

namespace Crux.Operations.Services;

/// <summary>Something that the kernel has done to an instance.</summary>
public sealed record KernelActionJson(string Kind, string? Since, bool Recent)
{
    public static KernelActionJson Of(KernelAction action) =>
        new(KernelText.Code(action.Kind), action.SinceUnixMs == 0 ? null : Words.At(action.SinceUnixMs), action.Recent);
}
