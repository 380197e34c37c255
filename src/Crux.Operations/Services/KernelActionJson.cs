using Crux.Cli.Text;
using Crux.Contracts.Instances;

namespace Crux.Cli.Placement;

/// <summary>Something that the kernel has done to an instance.</summary>
internal sealed record KernelActionJson(string Kind, string? Since, bool Recent)
{
    public static KernelActionJson Of(KernelAction action) =>
        new(KernelText.Code(action.Kind), action.SinceUnixMs == 0 ? null : Words.At(action.SinceUnixMs), action.Recent);
}
